//! Compares the simulated clients with the real libraries.

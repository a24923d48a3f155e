//! Paints the gallery of scenarios.

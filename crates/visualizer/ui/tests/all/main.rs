//! UI tests that drive the app with clicks and keys, without a window.

mod activemq;
mod app;
mod first_screen;
mod gallery;
mod queues;
mod robustness;
mod runs;
mod selected;
mod support;

//! The visualizer, which replays a trace and shows the cause of a violation, on the desktop and in a browser.
//!
//! `model` indexes the trace and `layout` computes positions; neither uses egui. `panels` paint the layouts and collect
//! commands, which `app` applies in one place. `run` starts the `odradek` program. Code that only some brokers need is in
//! the modules `kafka`, `queue`, `rabbitmq` and `activemq` inside these, and `system` chooses among them.

pub mod app;
#[cfg(not(target_arch = "wasm32"))]
pub mod film;
#[cfg(not(target_arch = "wasm32"))]
pub mod headless;
pub mod layout;
pub mod model;
pub mod no_window;
#[cfg(not(target_arch = "wasm32"))]
mod palette;
pub mod panels;
pub mod run;
mod system;
pub mod theme;
mod typography;

#[cfg(not(target_arch = "wasm32"))]
pub use raster;

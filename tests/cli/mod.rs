//! Tests the program `odradek`: its commands, what they print, and the files that they read and write.

mod causes;
mod command_line;
mod compose;
pub mod control;
mod evidence;
mod fixes;
mod folders;
mod hostile_traces;
mod input_sizes;
mod links;
mod originals;
pub mod outputs;
mod pages;
mod records;
mod review;
mod screen;
pub mod serving;
mod serving_tls;
mod snapshots;
mod steps;
mod sweep_pages;
mod sweeps;
mod sweeps_guided;
mod sweeps_missing;
mod systems;
mod user_text;
mod variants;

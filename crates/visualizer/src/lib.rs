//! The desktop app's window and command line. Everything else is in `ui/`, a package without `eframe`, so that its tests compile no window library.

mod command_line;
pub mod window;

pub use command_line::main;

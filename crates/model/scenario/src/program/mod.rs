//! Reads and checks the user's own programs, the HTTP stubs that they call, and the flows by which their work is judged.

pub(crate) mod chaos;
pub(crate) mod faults;
pub(crate) mod read;
mod runtimes;
pub(crate) mod template;
pub(crate) mod undeclared;
pub(crate) mod warnings;
mod words;

pub(crate) use plan::program::placeholders;

pub use self::template::ProgramTemplate;
pub use self::words::split_command;

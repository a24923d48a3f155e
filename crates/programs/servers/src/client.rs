//! The actions that a preset can take on its server's node.

use std::time::Duration;

use host::{BoxFuture, Connection};
use plan::Problem;
use trace::EventId;

use crate::presets::Step;

/// Runs tools and clients on a server's node, as `docker exec` does in a container.
pub trait Client {
    /// The cause of the frames that a preset sends.
    fn cause(&self) -> EventId;

    /// Waits in simulated time.
    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()>;

    /// Runs a command to its end, and returns its standard output. Nothing in the command is a placeholder. A status other than 0
    /// is an error, which quotes the command's own.
    fn run<'a>(&'a self, command: Vec<String>, env: &'a [(&str, &str)]) -> Step<'a, String>;

    /// Like [`Client::run`], with the file at `path` as standard input.
    fn run_with_input<'a>(&'a self, command: Vec<String>, env: &'a [(&str, &str)], path: &str) -> Step<'a, String>;

    /// Connects to the server's port.
    fn connect(&self) -> Step<'_, Connection>;

    /// Creates a folder in the working folder.
    fn create_folder(&self, path: &str) -> Result<(), Problem>;

    /// Writes a file in the working folder.
    fn write(&self, path: &str, text: &str) -> Result<(), Problem>;

    /// Writes a file in the temporary folder, and returns its path as a program sees it.
    fn write_temporary(&self, name: &str, text: &str) -> Result<String, Problem>;
}

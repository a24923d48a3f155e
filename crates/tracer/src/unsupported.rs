//! Provides the crate's interface on systems that cannot run programs.

use std::convert::Infallible;

use crate::{Clock, Error, Input, Options, Output, Step};

/// A running program. This system cannot start one.
pub struct Program(Infallible);

impl Program {
    /// Refuses to start a program.
    ///
    /// # Errors
    /// Always [`Error::Unsupported`].
    pub fn start(_: &Options) -> Result<Program, Error> {
        Err(Error::Unsupported)
    }

    /// Cannot be called, because no program exists.
    pub fn input(&mut self, _: Input) {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    pub fn take_outputs(&mut self) -> Vec<Output> {
        match self.0 {}
    }

    /// Cannot be called, because no program exists.
    ///
    /// # Errors
    /// None.
    pub fn run(&mut self, _: Clock) -> Result<Step, Error> {
        match self.0 {}
    }
}

//! Writes the scenarios of `odradek new` from the parts that each kind of broker provides.

pub(crate) mod deployment;
mod program;
mod runtimes;

use plan::System;

use crate::systems;

/// An example scenario with this name.
pub fn template(system: System, name: &str) -> String {
    systems::of_system(system).template(name)
}

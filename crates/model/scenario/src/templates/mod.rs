//! Writes the scenarios of `odradek new` from the parts that each kind of broker provides.

mod program;
mod runtimes;
pub(crate) mod search;

use plan::System;

use crate::systems;

/// A commented example scenario with this name.
pub fn template(system: System, name: &str) -> String {
    systems::of_system(system).template(name)
}

//! Writes the variant `search`, which `odradek new` adds to every scenario.

use super::swarm::{MARK_FAMILIES, families};
use crate::System;
use crate::write::string_array;

/// The values of the variant `search` that depend on the kind of broker.
pub(crate) struct SearchVariant {
    /// The duration of settle. A queue broker's clients may need two minutes for TCP's next retransmission.
    pub(crate) settle: &'static str,
    /// The value of `[chaos] max_down`, as TOML.
    pub(crate) max_down: &'static str,
    /// The value of `expect.allow`, as TOML.
    pub(crate) allow: &'static str,
}

/// The text of [`System::search_variant`].
pub(crate) fn search_variant(system: System, keeps_cluster: bool) -> String {
    let dialect = crate::dialect::of_system(system);
    let families = families(dialect).into_iter().filter(|family| !MARK_FAMILIES.contains(family));
    let drawn = families.filter(|family| !keeps_cluster || *family == "clients");
    let swarm = string_array(&drawn.map(str::to_owned).collect::<Vec<_>>());
    let SearchVariant { settle, max_down, allow } = dialect.search_variant();
    format!(
        r#"
[[variant]]                         # runs unless another variant is named
name    = "written"
default = true

[[variant]]                         # odradek sweep THIS-FILE --variant search --seeds 200
name = "search"

[variant.set]                       # without the written faults, and with more time to recover
fault               = []
note                = []
"chaos.weights"     = {{}}            # every kind of fault
"phases.settle"     = "{settle}"
"expect.sometimes"  = []
"expect.eventually" = []
"expect.allow"      = {allow}

[variant.chaos]                     # each seed draws its own faults
max_down  = {max_down}
at_events = "40%"                   # this share of them follows an event of the protocol, such as a vote
holds     = "all"                   # requests of any API may be delayed
outages   = "long"                  # some outages outlast every timeout
# Each seed also draws these families of settings, but never one that this file gives.
swarm     = {swarm}
"#
    )
}

//! The parts of panels that only ActiveMQ needs.

use super::Panels;
use super::queue::{help, table};

pub(crate) const PANELS: Panels = Panels {
    contents: table::ui,
    outline: table::show_outline,
    contents_legend: |tokens| help::legend(tokens, "a limit is reached"),
    key_action: |keys, action| match keys {
        "V  L  X" => Some("next violation, failover, fault; with Shift the one before"),
        _ => help::key_action(keys, action),
    },
    palette_entry: help::palette_entry,
};

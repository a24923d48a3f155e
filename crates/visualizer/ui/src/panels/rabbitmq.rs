//! The parts of panels that only RabbitMQ needs.

use super::Panels;
use super::queue::{help, table};

pub(crate) const PANELS: Panels = Panels {
    contents: table::ui,
    outline: table::show_outline,
    contents_legend: |tokens| help::legend(tokens, "a queue lacks a member, or an alarm is on"),
    key_action: help::key_action,
    palette_entry: help::palette_entry,
};

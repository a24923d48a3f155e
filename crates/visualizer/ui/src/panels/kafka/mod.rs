//! The panels and outline sections that only Kafka needs.

mod legend;
pub mod logs;
pub(super) mod outline;

use super::Panels;

pub(crate) const PANELS: Panels = Panels {
    contents: logs::ui,
    outline: |scene, ui, commands| {
        outline::show_partitions(scene, ui, commands);
        outline::show_groups(scene, ui, commands);
    },
    contents_legend: legend::logs,
    key_action: |_, action| Some(action),
    palette_entry: |_, entry| Some(entry),
};

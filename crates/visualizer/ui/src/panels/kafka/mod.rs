//! The panels and outline sections that only Kafka needs.

mod legend;
pub mod logs;
pub(super) mod outline;

use trace::{Name, broker_name};

use super::{Panels, Scene};

pub(crate) const PANELS: Panels = Panels {
    contents: logs::ui,
    outline: |scene, ui, commands| {
        outline::show_partitions(scene, ui, commands);
        outline::show_groups(scene, ui, commands);
    },
    cluster: |_, _, _, _, _| {},
    selected_leader,
    trim_notes: |_, notes| notes,
    contents_legend: legend::logs,
    cluster_legend: legend::cluster,
    key_action: |_, action| Some(action),
    palette_entry: |_, entry| Some(entry),
};

fn selected_leader(scene: &Scene) -> Option<(Name, String)> {
    let partition = scene.view.focus.partition?;
    let stored = scene.state.partitions.get(&partition).filter(|it| it.leaderless_since.is_none() && !it.deleted)?;
    Some((broker_name(stored.leader?), format!("leads {partition}")))
}

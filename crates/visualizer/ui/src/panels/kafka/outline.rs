//! Paints the outline's sections for partitions and consumer groups.

use egui::{RichText, Ui};
use state::is_internal;
use trace::Partition;

use crate::app::command::Command;
use crate::layout::{Health, Thing, health, worst_first};
use crate::model::Severity;
use crate::panels::outline::{first_that_fits, matches_filter, section};
use crate::panels::{Scene, line, severity_colour, severity_glyph};

/// The limit on partitions in one list. The filter finds the others.
const MAX_PARTITIONS: usize = 100;

/// Lists the user's partitions, unhealthy ones first, and then the internal topics, collapsed.
pub fn show_partitions(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let mut all = scene.model.partitions();
    all.retain(|partition| matches_filter(scene, &partition.to_string()));
    let (mut internal, mut user_partitions): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|partition| is_internal(partition.topic));
    worst_first(&scene.state, &mut user_partitions);
    section(ui, "Partitions", user_partitions.len(), true, |ui| show_list(scene, ui, &user_partitions, commands));
    for topic_partitions in internal.chunk_by_mut(|a, b| a.topic == b.topic) {
        let name = topic_partitions[0].topic;
        section(ui, name.as_str(), topic_partitions.len(), false, |ui| {
            worst_first(&scene.state, topic_partitions);
            show_list(scene, ui, topic_partitions, commands);
        });
    }
}

fn show_list(scene: &Scene, ui: &mut Ui, partitions: &[Partition], commands: &mut Vec<Command>) {
    for partition in partitions.iter().take(MAX_PARTITIONS) {
        show_partition(scene, ui, *partition, commands);
    }
    if partitions.len() > MAX_PARTITIONS {
        let rest = format!("and {} more: filter by name", partitions.len() - MAX_PARTITIONS);
        ui.label(RichText::new(rest).color(scene.tokens.muted));
    }
}

fn show_partition(scene: &Scene, ui: &mut Ui, partition: Partition, commands: &mut Vec<Command>) {
    let health = health(&scene.state, partition);
    let severity = health.as_ref().map_or(Severity::Trace, |health| health.severity);
    let [long, short] = health.as_ref().map_or(["not created".into(), String::new()], Health::labels);
    let (glyph, colour) = match severity {
        Severity::Trace | Severity::Normal => ("\u{25cf}", scene.tokens.text),
        severity => (severity_glyph(severity), severity_colour(scene.tokens, severity)),
    };
    let text = RichText::new(format!("{glyph} {partition}")).color(colour);
    let shown = first_that_fits(ui, &partition.to_string(), [&long, &short]);
    let selected = scene.view.focus.partition == Some(partition);
    let response = line(ui, selected, text, shown, &format!("partition {partition}: {long}"));
    let response = match health {
        Some(health) => response.on_hover_text(health.sentence()),
        None => response,
    };
    if response.clicked() {
        commands.push(Command::Partition(partition));
    }
}

/// Lists each consumer group with its members. A click selects the group or the member's node.
pub fn show_groups(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let groups = &scene.state.groups;
    if groups.is_empty() {
        return;
    }
    section(ui, "Groups", groups.len(), true, |ui| {
        for (name, group) in groups.iter().filter(|(name, _)| matches_filter(scene, name.as_str())) {
            let state = format!("{:?}", group.state);
            let right = format!("{state}, generation {}", group.generation);
            let shown = first_that_fits(ui, name.as_str(), [&right, &state]);
            let label = format!("group {name}: {right}");
            let text = RichText::new(name.as_str()).color(scene.tokens.text);
            let tip = format!("coordinated by {}", group.coordinator);
            let selected = scene.view.focus.thing == Some(Thing::Group(*name));
            if line(ui, selected, text, shown, &label).on_hover_text(tip).clicked() {
                commands.push(Command::Group(*name));
            }
            for member in group.members.values() {
                let (selected, owns) = (scene.view.focus.node == Some(member.client), member.describe_assignment());
                let count = member.assigned.len().to_string();
                let text = RichText::new(format!("   {}", member.client)).color(scene.tokens.muted);
                let label = format!("member {} of {name}: {owns}", member.client);
                let shown = first_that_fits(ui, member.client.as_str(), [&owns, &count]);
                if line(ui, selected, text, shown, &label).on_hover_text(&owns).clicked() {
                    commands.push(Command::Node(member.client));
                }
            }
        }
    });
}

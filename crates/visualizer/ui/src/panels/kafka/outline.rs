//! Paints the outline's sections for partitions, consumer groups and aborted transactions.

use egui::{RichText, Ui};
use figures::text::counted;
use state::is_internal;
use trace::{GroupState, Partition};

use crate::app::command::Command;
use crate::layout::{Health, Thing, format_time, grouped, worst_first};
use crate::model::Severity;
use crate::model::wording::kafka::group_state;
use crate::panels::outline::{first_that_fits, marked_line, matches_filter, section};
use crate::panels::{Scene, line, severity_colour, severity_glyph};

/// The limit on partitions in one list. The filter finds the others.
const MAX_PARTITIONS: usize = 30;
/// The limit on listed aborts. The list is centred on the focus.
const MAX_ABORTS: usize = 50;
/// A longer list of aborts starts collapsed, so that it does not push the partitions out of sight.
const MAX_ABORTS_OPEN: usize = 4;

/// Lists the user's partitions, unhealthy ones first, and then the internal topics, collapsed.
pub fn show_partitions(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let lists = scene.cached(("outline's partitions", &scene.view.wanted), || {
        let mut all = scene.model.partitions();
        all.retain(|partition| scene.view.wanted.is_empty() || matches_filter(scene, &partition.to_string()));
        let (mut internal, mut of_user): (Vec<_>, Vec<_>) = all.into_iter().partition(|it| is_internal(it.topic));
        worst_first(&scene.state, &mut of_user);
        internal.chunk_by_mut(|a, b| a.topic == b.topic).for_each(|of_topic| worst_first(&scene.state, of_topic));
        (internal, of_user)
    });
    let (internal, of_user) = &*lists;
    section(ui, "Partitions", of_user.len(), true, |ui| show_list(scene, ui, of_user, commands));
    for of_topic in internal.chunk_by(|a, b| a.topic == b.topic) {
        section(ui, of_topic[0].topic.as_str(), of_topic.len(), false, |ui| show_list(scene, ui, of_topic, commands));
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
    let health = scene.cached(("health", partition), || scene.model.health(&scene.state, partition));
    let health = Option::as_ref(&health);
    let severity = health.map_or(Severity::Trace, |health| health.severity);
    let [long, short] = health.map_or(["not created".into(), String::new()], Health::labels);
    let leader = scene.state.partitions.get(&partition).and_then(|stored| stored.leader);
    let (glyph, glyph_colour, colour) = match severity {
        Severity::Trace | Severity::Normal => {
            ("\u{25cf}", leader.map_or(scene.tokens.absent, |id| scene.tokens.broker(id)), scene.tokens.text)
        }
        _ => {
            (severity_glyph(severity), severity_colour(scene.tokens, severity), severity_colour(scene.tokens, severity))
        }
    };
    let shown = first_that_fits(ui, &partition.to_string(), [&long, &short]);
    let selected = scene.view.focus.partition == Some(partition);
    let (name, label) = (partition.to_string(), format!("partition {partition}: {long}"));
    let response =
        marked_line(ui, selected, [(glyph, glyph_colour), (&name, colour), (shown, scene.tokens.muted)], &label);
    let response = match health {
        Some(health) => response.on_hover_ui(|ui| _ = ui.label(health.sentence())),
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
            let state = group_state(group.state);
            let is_rebalancing = !matches!(group.state, GroupState::Empty | GroupState::Stable | GroupState::Dead);
            let [right, short] = match scene.state.share_groups.get(name) {
                Some(share) => {
                    let ready = format!("{} ready", grouped(scene.state.share_ready(share)));
                    [format!("{ready}, {} unacknowledged", grouped(share.unacked())), ready]
                }
                None => {
                    let short = if is_rebalancing { "rebalancing" } else { state };
                    [format!("{state}, generation {}", group.generation), short.to_owned()]
                }
            };
            let shown = first_that_fits(ui, name.as_str(), [&right, &short]);
            let label = format!("group {name}: {right}");
            let text = RichText::new(name.as_str()).color(scene.tokens.text);
            let tip = format!("coordinated by {}", group.coordinator);
            let selected = scene.view.focus.thing == Some(Thing::Group(*name));
            if line(ui, selected, text, shown, &label).on_hover_text(tip).clicked() {
                commands.push(Command::Group(*name));
            }
            for (id, member) in &group.members {
                let selected = scene.view.focus.node == Some(member.client);
                let owns = scene.cached(("assignment", name, id), || member.describe_assignment());
                let count = counted(member.assigned.len() as u64, "partition");
                let text = RichText::new(format!("   {}", member.client)).color(scene.tokens.muted);
                let label = format!("member {} of {name}: {owns}", member.client);
                let shown = first_that_fits(ui, member.client.as_str(), [&owns, &count]);
                if line(ui, selected, text, shown, &label).on_hover_text(owns.as_str()).clicked() {
                    commands.push(Command::Node(member.client));
                }
            }
        }
    });
}

/// Lists the aborted transactions. A click shows the life of one of their records at the time of its marker.
pub fn show_aborts(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let aborts = &scene.model.transactions().aborts;
    if aborts.is_empty() {
        return;
    }
    section(ui, "Aborted transactions", aborts.len(), aborts.len() <= MAX_ABORTS_OPEN, |ui| {
        let past = aborts.partition_point(|abort| abort.index <= scene.view.focus.event);
        let first = past.saturating_sub(MAX_ABORTS / 2).min(aborts.len().saturating_sub(MAX_ABORTS));
        for abort in aborts.iter().skip(first).take(MAX_ABORTS) {
            let (time, records) = (format_time(scene.model.at(abort.index)), counted(abort.records as u64, "record"));
            let label =
                format!("transaction of {} with {records}, aborted at {time}: {}", abort.id, abort.reason.describe());
            let text = RichText::new(format!("{}, {records}", abort.id)).color(scene.tokens.text);
            let event = abort.first.map_or(abort.index, |(_, _, marker)| marker);
            if line(ui, scene.view.focus.event == event, text, &time, &label).on_hover_text(&label).clicked() {
                commands.push(Command::Event(event));
                commands.extend(abort.first.map(|(partition, offset, _)| Command::Offset(partition, offset, None)));
            }
        }
        if aborts.len() > MAX_ABORTS {
            let rest = format!("and {} more at other times", aborts.len() - MAX_ABORTS);
            ui.label(RichText::new(rest).color(scene.tokens.muted));
        }
    });
}

//! Shows a second trace beside the first, with the same time and selection, and lists their differences.

use std::collections::BTreeMap;
use std::sync::Arc;

use egui::{Rect, Ui, UiBuilder};
use egui_tiles::Tree;
use state::{Change, difference};

use crate::app::apply;
use crate::app::command::Command;
use crate::app::layouts::{Pane, compared};
use crate::app::session::{Panes, Session};
use crate::layout::Axis;
use crate::model::{Divergence, first_divergence};
use crate::panels::{self, Scene};

/// The limit on listed differences. Runs with more have little in common.
const MAX_DIFFERENCES: usize = 500;

/// The second trace of a comparison.
pub(super) struct Beside {
    pub session: Session,
    /// The first difference between the traces.
    pub divergence: Option<Divergence>,
    /// Display names that distinguish the two traces.
    names: [String; 2],
    trees: [Tree<Pane>; 2],
    /// The cached differences, with the event index in each trace at which they were computed.
    cached_differences: Option<([usize; 2], Arc<Vec<Change>>)>,
}

impl Beside {
    /// Puts `session` beside `first`.
    pub fn new(first: &mut Session, mut session: Session) -> Beside {
        let divergence = first_divergence(&first.model, &session.model);
        if let Some(divergence) = &divergence {
            let index_in =
                |event: Option<usize>, session: &Session| event.unwrap_or(session.model.index_at(divergence.at));
            first.view.parts_at = Some(index_in(divergence.events[0], first));
            session.view.parts_at = Some(index_in(divergence.events[1], &session));
        }
        sync_view(first, &mut session);
        let names = match [first.name(), session.name()] {
            [one, other] if one == other => [first.name_and_file(), session.name_and_file()],
            names => names,
        };
        Beside { session, divergence, names, trees: [compared("left"), compared("right")], cached_differences: None }
    }

    /// Returns the differences at the focus. Reuses the last result during playback, because computing it takes longer
    /// than a frame.
    fn differences(&mut self, first: &Scene) -> Arc<Vec<Change>> {
        let events = [first.view.focus.event, self.session.view.focus.event];
        match &self.cached_differences {
            Some((cached_events, cached_differences)) if *cached_events == events || first.view.playing => {
                Arc::clone(cached_differences)
            }
            _ => {
                let mut all = difference(&first.state, &self.session.model.state_at(events[1]));
                all.sort_by_key(|change| !is_significant(change));
                all.truncate(MAX_DIFFERENCES);
                let all = Arc::new(all);
                self.cached_differences = Some((events, Arc::clone(&all)));
                all
            }
        }
    }

    /// Paints both traces. `commands` are for the first, `beside_commands` for the second.
    pub fn ui(
        &mut self,
        first: &Scene,
        ui: &mut Ui,
        commands: &mut Vec<Command>,
        beside_commands: &mut Vec<Command>,
    ) -> PaneRects {
        let changes = self.differences(first);
        let names = &self.names;
        egui::Panel::top("comparison").show(ui, |ui| {
            panels::beside::first_difference(first, &self.session.model, self.divergence.as_ref(), ui, commands);
        });
        egui::Panel::bottom("differences").resizable(true).default_size(130.0).show(ui, |ui| {
            panels::beside::differences(first, names, &changes, ui);
        });
        let ground = egui::Frame::NONE.fill(first.tokens.ground);
        egui::CentralPanel::default()
            .frame(ground)
            .show(ui, |ui| {
                let (left, right) = ui.available_rect_before_wrap().split_left_right_at_fraction(0.5);
                let [one, other] = &mut self.trees;
                let rects = show_side(first, one, left.with_max_x(left.right() - 2.0), &names[0], ui, commands);
                let (scene, _) = self.session.scene();
                let second =
                    show_side(&scene, other, right.with_min_x(right.left() + 2.0), &names[1], ui, beside_commands);
                self.session.set_pane_rects(second);
                rects
            })
            .inner
    }

    /// Applies the commands from the second trace's panels and syncs the first trace's view.
    pub fn run(&mut self, first: &mut Session, beside_commands: Vec<Command>) {
        if beside_commands.is_empty() {
            return;
        }
        for command in beside_commands {
            apply::apply(&mut self.session.view, &self.session.model, command);
        }
        sync_view(&self.session, first);
    }
}

type PaneRects = BTreeMap<Pane, Rect>;

fn show_side(
    scene: &Scene,
    tree: &mut Tree<Pane>,
    area: Rect,
    name: &str,
    ui: &mut Ui,
    commands: &mut Vec<Command>,
) -> PaneRects {
    let mut rects = PaneRects::new();
    ui.scope_builder(UiBuilder::new().max_rect(area).id_salt(tree.id()), |ui| {
        ui.horizontal(|ui| {
            ui.add_space(6.0);
            ui.label(egui::RichText::new(name).strong());
        });
        tree.ui(&mut Panes { scene, commands, rects: &mut rects }, ui);
    });
    rects
}

/// Whether a change is listed first. Offsets and counts are not, because they differ all the time.
fn is_significant(change: &Change) -> bool {
    let significant_fields = [
        "leader",
        "primary",
        "lock",
        "leader epoch",
        "ISR",
        "process",
        "controller",
        "violations",
        "owns",
        "leaderless",
        "state",
        "phase",
    ];
    significant_fields.contains(&change.field)
}

/// Copies the time, selection and view options of `from` to `to`.
pub(super) fn sync_view(from: &Session, to: &mut Session) {
    let (source_view, view) = (&from.view, &mut to.view);
    let time = if source_view.playing { source_view.clock as u64 } else { from.model.at(source_view.focus.event) };
    if to.model.at(view.focus.event) != time || source_view.playing {
        view.focus = view.focus.at_event(&to.model, to.model.index_at(time));
    }
    if let Some(partition) = source_view.focus.partition.filter(|it| to.model.last_state().partitions.contains_key(it))
    {
        (view.focus.partition, view.focus.offset) = (Some(partition), source_view.focus.offset);
    }
    view.focus.queue = source_view.focus.queue.filter(|it| to.model.queues().all.contains_key(it)).or(view.focus.queue);
    (view.clock, view.playing, view.speed, view.range) =
        (source_view.clock, source_view.playing, source_view.speed, source_view.range);
    (view.theme, view.reduced_motion) = (source_view.theme, source_view.reduced_motion);
    (view.logs, view.pinned, view.hidden) = (source_view.logs, source_view.pinned.clone(), source_view.hidden.clone());
    let (axis, width) = (source_view.timeline.axis, view.timeline.width);
    // Show the same time range on both sides, even if one run has ended.
    let timeline = source_view.timeline.on(&from.model, Axis::Time);
    view.timeline = crate::layout::View { width, ..timeline.on(&to.model, axis) };
}

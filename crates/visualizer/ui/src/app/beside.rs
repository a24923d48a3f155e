//! Shows a second trace beside the first, with the same time and selection, and lists their differences.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::Arc;

use egui::{Rect, Ui, UiBuilder};
use egui_tiles::{Container, Linear, LinearDir, Tiles, Tree};
use figures::review::Review;
use state::{Change, difference};

use crate::app::apply;
use crate::app::command::Command;
use crate::app::layouts::{Pane, Preset};
use crate::app::session::{Panes, Session};
use crate::app::story::Story;
use crate::layout::Axis;
use crate::layout::moments::{Moment, moments};
use crate::model::{Model, first_divergence, wording};
use crate::panels::{self, Scene};
use crate::run::{added_faults, is_added_by_fork, is_of_fork};

/// The panels of one side in the layout Watch, from the top, with their shares of the height.
const WATCH: [(Pane, f32); 1] = [(Pane::Map, 1.0)];
const TOPICS: [(Pane, f32); 1] = [(Pane::Topics, 1.0)];
/// The height of the timeline that both sides share while watching, in points.
const TIMELINE_HEIGHT: f32 = 230.0;
/// The panels of one side in every other layout.
const EVENTS: [(Pane, f32); 2] = [(Pane::Timeline, 0.52), (Pane::Logs, 0.48)];
const INVESTIGATE: [(Pane, f32); 2] = [(Pane::Explanation, 0.55), (Pane::Logs, 0.45)];
const HEALTH: [(Pane, f32); 2] = [(Pane::Grid, 0.25), (Pane::Charts, 0.75)];

/// The second trace of a comparison.
pub(super) struct Beside {
    pub session: Session,
    /// Whether the pending fork comes from a panel of the second trace.
    pub is_fault_target: bool,
    /// The headline and the detail of the first difference. `None` if the traces are equal.
    description: Option<[String; 2]>,
    /// The settings, guarantees and figures that differ. `None` unless both traces have a plan.
    review: Option<Review>,
    /// A word or two for each run, by which lanes and tables refer to it.
    names: [String; 2],
    /// The description of each run that follows its name.
    titles: [String; 2],
    /// The moment to which each row of the review leads.
    moments: Vec<Option<Moment>>,
    /// The arrangements of both sides, for the layouts that have been shown.
    trees: BTreeMap<Preset, [Tree<Pane>; 2]>,
    /// The cached differences, with the event index in each trace at which they were computed.
    cached_differences: Option<([usize; 2], Arc<Vec<Change>>)>,
}

impl Beside {
    /// Puts `session` beside `first`.
    pub fn new(first: &mut Session, mut session: Session) -> Beside {
        let divergence = first_divergence(&first.model, &session.model);
        for side in [&mut *first, &mut session] {
            let (model, last) = (&side.model, side.model.len().saturating_sub(1));
            side.view.parts_at = divergence.as_ref().map(|it| model.first_after(it.at.saturating_sub(1)).min(last));
        }
        sync_view(first, &mut session);
        let names = names([&first.model, &session.model], session.file.as_deref().is_some_and(is_of_fork));
        let mut review = first.model.side().zip(session.model.side()).map(|(one, other)| Review::of(&one, &other));
        if let Some(review) = &mut review {
            // The title of a fork names its fault, and the first difference has its time.
            review.rows.retain(|row| !row.name.strip_prefix("fault.").is_some_and(is_added_by_fork));
        }
        Beside {
            description: divergence.map(|divergence| divergence.describe([&first.model, &session.model], &names)),
            moments: review.iter().flat_map(|review| moments(review, [&first.model, &session.model], &names)).collect(),
            review,
            names,
            titles: titles(first, &session),
            session,
            is_fault_target: false,
            trees: BTreeMap::new(),
            cached_differences: None,
        }
    }

    /// Returns the differences after all events of the instant in focus, so that equal runs show none.
    fn differences(&mut self, first: &Scene) -> Arc<Vec<Change>> {
        let (models, time) = ([first.model, &self.session.model], first.model.at(first.view.focus.event));
        let events = models.map(|model| model.index_at(time));
        if let Some((_, changes)) = self.cached_differences.as_ref().filter(|(cached, _)| *cached == events) {
            return Arc::clone(changes);
        }
        let mut all = difference(&models[0].state_at(events[0]), &models[1].state_at(events[1]));
        all.sort_by_key(|change| (change.subject.starts_with("__"), !is_significant(change)));
        let all = wording::reword_changes(all);
        Arc::clone(&self.cached_differences.insert((events, Arc::new(all))).1)
    }

    /// Paints both traces. `commands` are for the first, `beside_commands` for the second.
    pub fn ui(
        &mut self,
        (first, story): (&Scene, &Story),
        ui: &mut Ui,
        commands: &mut Vec<Command>,
        beside_commands: &mut Vec<Command>,
    ) -> PaneRects {
        let is_watching = first.view.preset.is_for_watching() || first.view.preset == Preset::Triage;
        egui::Panel::top("comparison").show(ui, |ui| {
            panels::beside::summary(first, self.description.as_ref(), ui, commands);
            if let Some(review) = &self.review {
                panels::beside::review(first, (review, &self.moments), &self.names, ui, commands);
            }
        });
        let mut timeline = None;
        if is_watching {
            let height = TIMELINE_HEIGHT.min(ui.available_height() * 0.28);
            egui::Panel::bottom("both timelines").resizable(true).default_size(height).show(ui, |ui| {
                ui.take_available_height();
                timeline = Some(ui.available_rect_before_wrap());
                panels::timeline::overview_of_both(first, &self.session.model, &self.names, ui, commands);
            });
        } else {
            egui::Panel::bottom("differences").resizable(true).default_size(96.0).show(ui, |ui| {
                ui.take_available_height();
                // Comparing two states takes longer than a frame.
                if first.view.playing {
                    ui.weak("Pause to list the values that differ.");
                } else {
                    let changes = self.differences(first);
                    panels::beside::differences(first, &self.names, &changes, ui);
                }
            });
        }
        let ground = egui::Frame::NONE.fill(first.tokens.ground);
        let panel = egui::CentralPanel::default().frame(ground).show(ui, |ui| {
            let results = [&story.sentence, &self.session.story.sentence];
            ui.columns(2, |columns| {
                for (side, ui) in columns.iter_mut().enumerate() {
                    panels::beside::run_heading(first, &self.names[side], &self.titles[side], results[side], ui);
                }
            });
            let (left, right) = ui.available_rect_before_wrap().split_left_right_at_fraction(0.5);
            let (left, right) = (left.with_max_x(left.right() - 2.0), right.with_min_x(right.left() + 2.0));
            let preset = first.view.preset;
            let panes: &[_] = match preset {
                Preset::Watch => &WATCH,
                Preset::Topics => &TOPICS,
                Preset::Health => &HEALTH,
                Preset::Triage => &INVESTIGATE,
                _ => &EVENTS,
            };
            let trees = || ["left", "right"].map(|side| column(&format!("{} {side}", preset.name()), panes));
            let [one, other] = self.trees.entry(preset).or_insert_with(trees);
            let mut rects = show_side(first, one, left, ui, commands);
            let (scene, _) = self.session.scene();
            let second = show_side(&scene, other, right, ui, beside_commands);
            self.session.set_pane_rects(second);
            rects.extend(timeline.map(|rect| (Pane::Overview, rect)));
            rects
        });
        let is_fault = |command: &Command| matches!(command, Command::Inject(_) | Command::Try(_));
        self.is_fault_target = beside_commands.iter().any(is_fault);
        commands.extend(beside_commands.extract_if(.., |command| command.needs_desktop()));
        panel.inner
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

fn column(id: &str, panes: &[(Pane, f32)]) -> Tree<Pane> {
    let mut tiles = Tiles::default();
    let mut column = Linear::new(LinearDir::Vertical, Vec::new());
    for &(pane, share) in panes {
        let tile = tiles.insert_pane(pane);
        column.add_child(tile);
        column.shares.set_share(tile, share);
    }
    let root = tiles.insert_container(Container::Linear(column));
    Tree::new(egui::Id::unique(("beside", id)), root, tiles)
}

/// Names both runs by the first thing in which they differ: the scenario, the variant, the seed, or a fork's fault.
fn names(models: [&Model; 2], is_second_a_fork: bool) -> [String; 2] {
    let scenarios = models.map(|model| model.header().scenario.clone());
    let variants = models.map(|model| model.record().and_then(|record| record.variant.clone()).unwrap_or_default());
    let seeds = models.map(|model| format!("seed {}", model.header().seed));
    for names in [scenarios, variants, seeds] {
        if names[0] != names[1] && names.iter().all(|name| !name.is_empty()) {
            return names;
        }
    }
    let [first, second] = models.map(|model| model.plan().map_or(0, |plan| added_faults(plan).len()));
    let names = match second.cmp(&first) {
        _ if is_second_a_fork => ["base", "fork"],
        Ordering::Greater => ["base", "fork"],
        Ordering::Less => ["fork", "base"],
        Ordering::Equal => ["run 1", "run 2"],
    };
    names.map(str::to_owned)
}

/// Describes both runs with the faults that forks have added, or with their folders if nothing else differs.
fn titles(first: &Session, second: &Session) -> [String; 2] {
    let added = |session: &Session| session.model.plan().map(added_faults).unwrap_or_default();
    let name = |session: &Session| [vec![session.name()], added(session)].concat().join(" + ");
    let mut without_last_fault = second.model.plan().cloned();
    without_last_fault.iter_mut().for_each(|plan| drop(plan.faults.pop()));
    match ([name(first), name(second)], added(second).last()) {
        ([one, _], Some(fault)) if without_last_fault.as_ref() == first.model.plan() => {
            [one, format!("the same run + {fault}")]
        }
        ([one, other], _) if one == other => [first.name_and_file(), second.name_and_file()],
        (names, _) => names,
    }
}

fn show_side(scene: &Scene, tree: &mut Tree<Pane>, area: Rect, ui: &mut Ui, commands: &mut Vec<Command>) -> PaneRects {
    let mut rects = PaneRects::new();
    ui.scope_builder(UiBuilder::new().max_rect(area).id_salt(tree.id()), |ui| {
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
    let time = source_view.now(&from.model);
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
    (view.theme, view.reduced_motion, view.preset) =
        (source_view.theme, source_view.reduced_motion, source_view.preset);
    (view.logs, view.pinned, view.hidden) = (source_view.logs, source_view.pinned.clone(), source_view.hidden.clone());
    view.language.clone_from(&source_view.language);
    view.lesson = source_view.lesson;
    let (axis, width) = (source_view.timeline.axis, view.timeline.width);
    // Show the same time range on both sides, even if one run has ended.
    let timeline = source_view.timeline.on(&from.model, Axis::Time);
    view.timeline = crate::layout::View { width, ..timeline.on(&to.model, axis) };
}

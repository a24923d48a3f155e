//! Applies commands to the view state.

use trace::Name;

use crate::app::command::{Command, Stride};
use crate::app::focus::Focus;
use crate::app::layouts::Preset;
use crate::app::pace::{Pace, REFRESH_SECONDS, plays_in_steps};
use crate::app::tour;
use crate::app::view::ViewState;
use crate::layout::{Axis, Thing, View};
use crate::model::{At, Direction, Jump, Model, Query, RecordSearch};

/// The minimum and maximum playback speed, in simulated seconds per second.
pub const SPEEDS: (f64, f64) = (0.01, 1000.0);

/// Applies a command that changes the view. `App::run` handles the commands for files and layouts.
pub fn apply(view: &mut ViewState, model: &Model, command: Command) {
    view.notice = None;
    match command {
        Command::Event(index) => go_to_event(view, model, Some(index), String::new),
        Command::StepOfViolation(index) => {
            let focus = Focus { violation: view.focus.violation, ..view.focus.on_event(model, index) };
            jump(view, model, focus);
        }
        Command::Node(node) => {
            jump(view, model, Focus { node: Some(node), thing: Some(Thing::Node(node)), ..view.focus });
        }
        Command::Group(group) => jump(view, model, Focus { thing: Some(Thing::Group(group)), ..view.focus }),
        Command::Service(service) => jump(view, model, Focus { thing: Some(Thing::Service(service)), ..view.focus }),
        Command::Follow => view.follows = !view.follows,
        Command::Partition(partition) => {
            let offset = view.focus.offset.filter(|_| view.focus.partition == Some(partition));
            let thing = Some(Thing::Partition(partition));
            jump(view, model, Focus { partition: Some(partition), offset, thing, ..view.focus });
        }
        Command::Offset(partition, offset, record) => {
            let seen = || model.records().seen_at(model, partition, offset, view.focus.event);
            let thing = record.or_else(seen).map(Thing::Record).or(view.focus.thing);
            jump(view, model, Focus { partition: Some(partition), offset: Some(offset), thing, ..view.focus });
        }
        Command::Queue(queue) => {
            jump(view, model, Focus { queue: Some(queue), thing: Some(Thing::Queue(queue)), ..view.focus });
        }
        Command::Message(message) => jump(view, model, Focus { thing: Some(Thing::Message(message)), ..view.focus }),
        Command::Record(record) => {
            let partition = model.partition_of(record).or(view.focus.partition);
            let (offset, thing) = (model.records().offset_of(model, record), Some(Thing::Record(record)));
            jump(view, model, Focus { partition, offset, thing, ..view.focus });
        }
        Command::Scrub(index) => scrub(view, model, index),
        Command::Step(stride, direction) => step(view, model, stride, direction),
        Command::Jump(target, direction) => {
            let found = model.next(target, view.focus.event, direction);
            go_to_event(view, model, found, || {
                format!("No {} {}.", direction_name(direction), jump_name(model, target))
            });
        }
        Command::Find(direction) => {
            let found = view.filter.query.as_ref().and_then(|query| model.find(query, view.focus.event, direction));
            go_to_event(view, model, found, || format!("No {} event matches the search.", direction_name(direction)));
        }
        Command::GoTo(At::Violation(number)) if model.resolve(At::Violation(number)).is_some() => {
            jump(view, model, view.focus.on_violation(model, number - 1));
        }
        Command::GoTo(at) => {
            go_to_event(view, model, model.resolve(at), || format!("The trace has no {}.", at_name(at)))
        }
        Command::FirstDifference => {
            let found = view.parts_at;
            go_to_event(view, model, found, || "No second trace is open that differs.".into());
        }
        Command::First => scrub(view, model, 0),
        Command::Last => scrub(view, model, model.len().saturating_sub(1)),
        Command::Back | Command::Forward => {
            let back = command == Command::Back;
            let current = (view.focus, view.preset);
            let found = if back { view.history.back(current) } else { view.history.forward(current) };
            match found {
                Some((focus, preset)) => {
                    view.preset = preset;
                    set_focus(view, model, focus);
                }
                None => view.notice = Some("There is no other moment to go to.".to_owned()),
            }
        }
        Command::Play => toggle_playback(view, model),
        Command::Speed(speed) => view.speed = speed.clamp(SPEEDS.0, SPEEDS.1),
        Command::Pace => view.is_paced = !view.is_paced,
        Command::Filter(text) => set_filter(view, &text),
        Command::Want(text) => view.wanted = text,
        Command::Layout(preset) => view.preset = preset,
        Command::Together(commands) => {
            let mut history = std::mem::take(&mut view.history);
            history.leave((view.focus, view.preset));
            commands.into_iter().for_each(|command| apply(view, model, command));
            view.history = history;
        }
        // Only these layouts have the list of events.
        Command::Search => {
            view.preset = if view.preset == Preset::Log { Preset::Log } else { Preset::Events };
            view.filter.wants_keyboard = true;
        }
        Command::Lesson(lesson) => super::lessons::begin(view, model, lesson),
        Command::Slice => toggle_slice(view, model),
        Command::Pin => toggle(&mut view.pinned, view.focus.partition),
        Command::Hide => toggle(&mut view.hidden, view.focus.node),
        Command::ShowAll => view.hidden.clear(),
        Command::Theme => view.theme = view.theme.other(),
        Command::Language(language) => view.language = language,
        Command::LogZoom(_) | Command::LogFrom(_) | Command::Graveyard => move_logs(view, &command),
        other => apply_timeline(view, model, other),
    }
}

/// Selects the node, queue or message with this name.
pub(super) fn select_by_name(view: &mut ViewState, model: &Model, name: Name) {
    match (model.support().navigation.select)(model, name) {
        Ok(command) => apply(view, model, command),
        Err(notice) => view.notice = Some(notice),
    }
}

fn apply_timeline(view: &mut ViewState, model: &Model, command: Command) {
    match command {
        Command::Zoom(factor) => {
            let x = view.timeline.x_of(model, view.focus.event).clamp(0.0, view.timeline.width);
            view.timeline.zoom(model, factor, x);
            view.timeline.clamp(model);
        }
        Command::Pan(share) => {
            let dx = share * view.timeline.width;
            view.timeline.pan(model, dx);
            view.timeline.clamp(model);
        }
        Command::Centre => {
            let half = (view.timeline.to - view.timeline.from) / 2.0;
            let middle = position(view, model);
            (view.timeline.from, view.timeline.to) = (middle - half, middle + half);
            view.timeline.clamp(model);
            view.logs.follows = true;
        }
        Command::Fit => view.timeline = View::whole(model, view.timeline.axis, view.timeline.width),
        Command::Axis => {
            let axis = if view.timeline.axis == Axis::Time { Axis::Rank } else { Axis::Time };
            view.timeline = View::whole(model, axis, view.timeline.width);
        }
        Command::Select(range) => view.range = range,
        Command::RangeFrom => {
            let now = model.at(view.focus.event);
            let to = view.range.map(|(_, to)| to).filter(|to| *to > now);
            view.range = Some((now, to.unwrap_or(model.span().1)));
        }
        Command::RangeTo => {
            let now = model.at(view.focus.event);
            let from = view.range.map(|(from, _)| from).filter(|from| *from < now);
            view.range = Some((from.unwrap_or(model.span().0), now));
        }
        Command::ZoomToRange => match view.range {
            Some(range) => view.timeline = view.timeline.showing(model, range),
            None => {
                view.notice = Some("No time is selected: drag with Shift on the timeline, or press [ and ].".into())
            }
        },
        _ => apply_overlay(view, command),
    }
}

fn apply_overlay(view: &mut ViewState, command: Command) {
    let overlays = &mut view.overlays;
    match command {
        Command::Help => overlays.help = !overlays.help,
        Command::Palette => {
            let palette = &mut overlays.dialogs.palette;
            *palette = if palette.is_some() { None } else { Some((String::new(), 0)) };
        }
        Command::TourNext => show_tour_step(view, view.overlays.tour.map_or(0, |step| step + 1)),
        Command::TourBack => {
            view.overlays.tour.into_iter().for_each(|step| show_tour_step(view, step.saturating_sub(1)))
        }
        Command::TourEnd => overlays.tour = None,
        Command::AskTime => overlays.dialogs.time = Some(String::new()),
        Command::FindRecord(text) => {
            overlays.dialogs.record = Some((RecordSearch::of(text), 0));
        }
        Command::Clear if overlays.any() => *overlays = Default::default(),
        Command::Clear if view.range.is_some() => view.range = None,
        Command::Clear => set_filter(view, ""),
        _ => {}
    }
}

/// Shows a step of the tour in its layout, or ends the tour after the last step.
fn show_tour_step(view: &mut ViewState, number: usize) {
    let step = tour::steps(view.is_on_desktop).get(number);
    view.preset = step.map_or(view.preset, tour::Step::preset);
    (view.overlays.tour, view.overlays.help) = (step.map(|_| number), false);
}

fn move_logs(view: &mut ViewState, command: &Command) {
    let logs = &mut view.logs;
    match command {
        Command::LogZoom(factor) => logs.cell = (logs.cell * factor).clamp(0.02, 120.0),
        Command::LogFrom(first) => {
            logs.first = first.max(0.0);
            logs.follows = false;
        }
        Command::Graveyard => logs.graveyard = !logs.graveyard,
        _ => {}
    }
}

fn toggle_playback(view: &mut ViewState, model: &Model) {
    view.playing = !view.playing;
    if view.playing {
        (view.focus.offset, view.logs.follows) = (None, true);
    }
    if view.playing && !view.is_live && view.focus.event + 1 >= model.len() {
        scrub(view, model, 0);
        view.playing = true;
    }
}

/// Whether the focus and the timeline were at the end of a growing trace, so that they can stay there.
pub struct End {
    focus: bool,
    timeline: bool,
}

impl End {
    /// Checks the view before new events are added.
    pub fn of(view: &ViewState, model: &Model) -> End {
        let full_view = View::whole(model, view.timeline.axis, view.timeline.width);
        End { focus: view.focus.event + 1 >= model.len(), timeline: view.timeline.to >= full_view.to }
    }

    /// Moves the view to the new end after events were added.
    pub fn follow(&self, view: &mut ViewState, model: &Model) {
        if self.timeline {
            view.timeline.to = View::whole(model, view.timeline.axis, view.timeline.width).to;
        }
        if self.focus {
            let playing = view.playing;
            scrub(view, model, usize::MAX);
            view.playing = playing;
        }
    }
}

/// Advances playback by `seconds` of wall-clock time.
pub fn tick(view: &mut ViewState, model: &Model, seconds: f64) {
    tick_beside(view, model, seconds, None);
}

/// Advances playback like [`tick`], and also slows down where the pace of a second trace does.
pub(super) fn tick_beside(view: &mut ViewState, model: &Model, seconds: f64, second: Option<&Pace>) {
    if !view.playing {
        return;
    }
    let pause = view.pause_at.filter(|pause| *pause as f64 > view.clock);
    let end = pause.unwrap_or(u64::MAX).min(model.span().1);
    view.since_refresh += seconds;
    let seconds = seconds * view.speed;
    let advance = |pace: &Pace| pace.advance(view.clock, seconds);
    let clock = match view.is_paced {
        true => advance(&view.narrative(model).pace).min(second.map_or(f64::INFINITY, advance)),
        false => view.clock + seconds * 1e9,
    };
    view.clock = clock.min(end as f64);
    if plays_in_steps(model) && view.since_refresh < REFRESH_SECONDS && view.clock < end as f64 {
        return;
    }
    view.since_refresh = 0.0;
    // Never move the focus backwards: it may be on any of several events with the same time.
    let index = model.index_at(view.clock as u64).max(view.focus.event);
    view.focus = focus_at(view, model, index);
    scroll_into_view(view, model);
    if view.clock >= end as f64 {
        (view.playing, view.pause_at) = (false, None);
    }
}

/// Shows `time` (ns) as during playback.
pub fn show_time(view: &mut ViewState, model: &Model, time: u64) {
    (view.clock, view.playing, view.is_paced) = (time as f64, true, false);
    view.focus = focus_at(view, model, model.index_at(time));
    scroll_into_view(view, model);
}

fn go_to_event(view: &mut ViewState, model: &Model, found: Option<usize>, not_found_message: impl Fn() -> String) {
    match found {
        Some(index) => {
            // Going to a violation also selects its partition and offset.
            let focus = focus_at(view, model, index);
            let focus = focus.violation.map_or(focus, |_| view.focus.on_event(model, index));
            jump(view, model, Focus { thing: None, ..focus });
        }
        None => view.notice = Some(not_found_message()),
    }
}

/// Moves the focus and records the move in the history.
fn jump(view: &mut ViewState, model: &Model, focus: Focus) {
    if focus != view.focus {
        view.history.leave((view.focus, view.preset));
    }
    set_focus(view, model, focus);
    view.logs.follows = true;
}

/// Returns the focus at the event `index`. The selection stays unless `view.follows` is set, and always in Watch.
fn focus_at(view: &ViewState, model: &Model, index: usize) -> Focus {
    let follows = view.follows && !view.preset.or_default_for(model).is_for_watching();
    if follows { view.focus.on_event(model, index) } else { view.focus.at_event(model, index) }
}

/// Moves the focus without a history entry, as in scrubbing.
fn scrub(view: &mut ViewState, model: &Model, index: usize) {
    let index = index.min(model.len().saturating_sub(1));
    set_focus(view, model, focus_at(view, model, index));
}

fn set_focus(view: &mut ViewState, model: &Model, focus: Focus) {
    view.focus = focus;
    view.clock = model.at(focus.event) as f64;
    view.playing = false;
    scroll_into_view(view, model);
}

/// The position of the focus on the timeline's axis.
fn position(view: &ViewState, model: &Model) -> f64 {
    match view.timeline.axis {
        Axis::Time => model.at(view.focus.event) as f64,
        Axis::Rank => view.focus.event as f64,
    }
}

fn scroll_into_view(view: &mut ViewState, model: &Model) {
    let at = position(view, model);
    let width = view.timeline.to - view.timeline.from;
    if at < view.timeline.from || at > view.timeline.to {
        (view.timeline.from, view.timeline.to) = (at - width * 0.3, at + width * 0.7);
        view.timeline.clamp(model);
    }
}

fn step(view: &mut ViewState, model: &Model, stride: Stride, direction: Direction) {
    let event = view.focus.event;
    let found = match stride {
        Stride::Events(count) => step_rows(view, model, count, direction),
        Stride::Node => model.along_lane(event, direction),
        Stride::Partition => {
            let queue = view.focus.queue.map(|queue| format!("queue:{queue}"));
            let query = queue.or(view.focus.partition.map(|partition| format!("partition:{partition}")));
            query.and_then(|query| model.find(&query.parse().ok()?, event, direction))
        }
    };
    match found {
        Some(index) => scrub(view, model, index),
        None => view.notice = Some(format!("No {} event to go to.", direction_name(direction))),
    }
}

/// Returns the event `count` rows away in the event list, stopping at the first or last row.
fn step_rows(view: &mut ViewState, model: &Model, count: usize, direction: Direction) -> Option<usize> {
    let rows = view.rows(model);
    if rows.is_empty() {
        return None;
    }
    let event = view.focus.event;
    let Some(row) = rows.row_of(event) else {
        // All rows are after the focus.
        return (direction == Direction::Forward).then(|| rows.index((count - 1).min(rows.len() - 1))).flatten();
    };
    let is_on_row = rows.index(row) == Some(event);
    let target = match direction {
        Direction::Forward => row + count,
        Direction::Backward => (row + usize::from(!is_on_row)).saturating_sub(count),
    };
    let index = rows.index(target.min(rows.len() - 1))?;
    (index != event).then_some(index)
}

fn set_filter(view: &mut ViewState, text: &str) {
    view.filter.text = text.to_owned();
    let parsed = if text.trim().is_empty() { Ok(None) } else { text.parse::<Query>().map(Some) };
    match parsed {
        Ok(query) => {
            view.filter.query = query;
            view.filter.problem = None;
            view.filter.rows = None;
        }
        // Keep the previous rows while the query is incomplete.
        Err(problem) => view.filter.problem = Some(problem),
    }
}

fn toggle_slice(view: &mut ViewState, model: &Model) {
    view.slice = !view.slice;
    if view.slice {
        view.sliced = model.why(view.focus.event).into_iter().collect();
    }
}

fn toggle<T: Ord>(set: &mut std::collections::BTreeSet<T>, value: Option<T>) {
    if let Some(value) = value
        && !set.remove(&value)
    {
        set.insert(value);
    }
}

fn direction_name(direction: Direction) -> &'static str {
    match direction {
        Direction::Forward => "later",
        Direction::Backward => "earlier",
    }
}

fn jump_name(model: &Model, jump: Jump) -> &'static str {
    match jump {
        Jump::Violation => "violation",
        Jump::LeaderChange => model.terms().leader_change,
        Jump::Fault => "fault",
        Jump::Note => "note",
        Jump::Severe => "severe event",
    }
}

fn at_name(at: At) -> String {
    match at {
        At::Violation(number) => format!("violation {number}"),
        At::Time(_) => "such time".into(),
        At::Event(id) => format!("event {id}"),
    }
}

//! The view state: everything shown that is not part of the trace.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use queue_oracle::MessageHistory;
use trace::{Name, Partition};

use crate::app::command::Command;
use crate::app::files::FileDialog;
use crate::app::focus::{Focus, History};
use crate::app::instant_cache::InstantCache;
use crate::app::layouts::{Pane, Preset};
use crate::app::narrative::Narrative;
use crate::app::pace::plays_in_steps;
use crate::app::runs::RunDialog;
use crate::layout::charts::{Chart, charts};
use crate::layout::{
    Axis, EventRows, Inspection, Lanes, QueueLanes, RangeSummary, ResultTable, Thing, View, inspect,
    inspect_without_changes, queue_lanes, range_summary, result_table,
};
use crate::model::{Life, Model, Query, RecordSearch};
use crate::theme::{Theme, Tokens};

/// The scroll position and zoom of the replica logs.
#[derive(Clone, Copy, Debug)]
pub struct LogCamera {
    /// The offset at the left edge, unless `follows` is set.
    pub first: f64,
    /// Width of an offset in points.
    pub cell: f32,
    /// Whether the logs scroll with the focus.
    pub follows: bool,
    /// Whether truncated records stay visible. Otherwise they disappear one simulated second after the truncation.
    pub graveyard: bool,
}

impl Default for LogCamera {
    fn default() -> LogCamera {
        LogCamera { first: 0.0, cell: 26.0, follows: true, graveyard: true }
    }
}

/// The event list's filter and its matches.
#[derive(Default)]
pub struct Filter {
    /// The typed query.
    pub text: String,
    /// The error from parsing `text`.
    pub problem: Option<String>,
    /// The last valid query. `None` shows all events.
    pub query: Option<Query>,
    /// The cached matches, keyed by the number of events in the trace.
    pub rows: Option<(usize, Arc<EventRows>)>,
    /// Whether the search field should take keyboard focus.
    pub wants_keyboard: bool,
}

/// The overlays that are open above the panels.
#[derive(Default)]
pub struct Overlays {
    /// Whether the keys and legend are shown.
    pub help: bool,
    /// The tour's current step.
    pub tour: Option<usize>,
    /// The overlays that take input.
    pub dialogs: Dialogs,
}

/// The input of each dialog. `None` means that the dialog is closed.
#[derive(Default)]
pub struct Dialogs {
    /// The command palette's text and selected row.
    pub palette: Option<(String, usize)>,
    /// The text of the go-to-time dialog.
    pub time: Option<String>,
    /// The dialog for opening a trace.
    pub file: Option<FileDialog>,
    /// The record search and its selected row.
    pub record: Option<(RecordSearch, usize)>,
    /// The text of the note for the focused event.
    pub note: Option<String>,
    /// The dialog that starts a run.
    pub run: Option<RunDialog>,
}

impl Dialogs {
    /// Whether any dialog is open.
    pub fn any(&self) -> bool {
        let Dialogs { palette, time, file, record, note, run } = self;
        palette.is_some() || time.is_some() || file.is_some() || record.is_some() || note.is_some() || run.is_some()
    }
}

impl Overlays {
    /// Whether any overlay is open.
    pub fn any(&self) -> bool {
        self.help || self.tour.is_some() || self.dialogs.any()
    }
}

/// The cache key of the lanes of queues: the visible range, the selected queue, and the number of events in the trace.
type QueueLanesKey = (View, Option<Name>, usize);

/// The cache key of the story: its language, and the numbers of events in the story and in the trace. The story of a
/// large trace gets its new lines some time after their events.
type NarrativeKey = (String, usize, usize);

/// The cache key of the charts: the selected partition, and the number of events in the trace.
type ChartsKey = (Option<Partition>, usize);

/// The focus, playback state, view options and cached layouts of an open trace.
pub struct ViewState {
    /// The current event and selection.
    pub focus: Focus,
    /// Whether the selected node and partition follow the focused event.
    pub follows: bool,
    /// Earlier focuses with their layouts, for going back and forward.
    pub history: History<(Focus, Preset)>,
    /// Whether playback is running.
    pub playing: bool,
    /// Simulated seconds per second, from 0.01 to 1000. With automatic speed, the factor by which that is multiplied.
    pub speed: f64,
    /// Whether playback slows down around faults and elections, and hurries between them.
    pub(crate) is_paced: bool,
    /// Whether the trace's file is growing.
    pub(crate) is_live: bool,
    /// Whether the app can use files and start runs, which it cannot in a browser.
    pub(crate) is_on_desktop: bool,
    /// The index of the lesson that is shown.
    pub(crate) lesson: Option<usize>,
    /// The time in ns at which playback pauses once.
    pub(crate) pause_at: Option<u64>,
    /// The playback time in ns. May be between two events during playback.
    pub clock: f64,
    /// The seconds of playback since the focus last moved.
    pub(super) since_refresh: f64,
    /// The timeline's visible range.
    pub timeline: View,
    /// The index of the first event at which this trace differs from the one beside it.
    pub parts_at: Option<usize>,
    /// The selected time range in ns, for which the inspector shows statistics.
    pub range: Option<(u64, u64)>,
    /// The scroll position and zoom of the replica logs.
    pub logs: LogCamera,
    /// The filter of the event list.
    pub filter: Filter,
    /// The text in the outline's filter field. Only nodes, partitions and groups whose names contain it are listed.
    pub wanted: String,
    /// Whether events that did not lead to the focus are dimmed.
    pub slice: bool,
    /// The indexes of the events that led to the focus, while `slice` is on.
    pub sliced: BTreeSet<usize>,
    /// Partitions whose lanes come first.
    pub pinned: BTreeSet<Partition>,
    /// The nodes whose lanes are not shown.
    pub hidden: BTreeSet<Name>,
    /// The current layout.
    pub preset: Preset,
    /// The current colour scheme.
    pub theme: Theme,
    /// Whether messages stay still between two events.
    pub reduced_motion: bool,
    /// The language of notes.
    pub language: String,
    /// The chosen language, if no installed font can show it. `language` is English then.
    pub(crate) language_without_font: Option<String>,
    /// The overlays that are open above the panels.
    pub overlays: Overlays,
    /// The last painted rectangle of each panel, for the tour's highlight.
    pub places: BTreeMap<Pane, egui::Rect>,
    /// A one-line status message, such as why a command failed.
    pub notice: Option<String>,
    of_instant: InstantCache,
    /// The cached result table. Keyed by the number of events in the trace, as are `life` and `figures`.
    result: Option<(usize, Arc<ResultTable>)>,
    /// The cached history of the selected record, from its send to its readers or its loss.
    life: Option<(usize, Arc<Life>)>,
    /// The cached statistics of the selected time range.
    figures: Option<(usize, Arc<RangeSummary>)>,
    /// The cached timeline lanes, keyed by the visible range and the number of events in the trace.
    lanes: RefCell<Option<(View, usize, Rc<Lanes>)>>,
    queue_lanes: RefCell<Option<(QueueLanesKey, Rc<QueueLanes>)>>,
    /// The cached history of the selected message, keyed by the number of events in the trace.
    message: RefCell<Option<(usize, Rc<MessageHistory>)>>,
    narrative: RefCell<Option<(NarrativeKey, Rc<Narrative>)>>,
    charts: RefCell<Option<(ChartsKey, Rc<[Chart]>)>>,
}

impl ViewState {
    /// Creates the view of a newly opened trace, focused where the first violation was committed, or else just before
    /// the first fault.
    pub fn open(model: &Model, theme: Theme) -> ViewState {
        let mut view = ViewState {
            focus: Focus::default(),
            follows: false,
            history: History::default(),
            playing: false,
            speed: 1.0,
            is_paced: true,
            is_live: false,
            is_on_desktop: true,
            lesson: None,
            pause_at: None,
            clock: 0.0,
            since_refresh: 0.0,
            timeline: View::whole(model, Axis::Time, 800.0),
            parts_at: None,
            range: None,
            logs: LogCamera::default(),
            filter: Filter::default(),
            wanted: String::new(),
            slice: false,
            sliced: BTreeSet::new(),
            pinned: BTreeSet::new(),
            hidden: BTreeSet::new(),
            preset: Preset::default(),
            theme,
            reduced_motion: false,
            language: "en".into(),
            language_without_font: None,
            overlays: Overlays::default(),
            places: BTreeMap::new(),
            notice: None,
            of_instant: InstantCache::default(),
            result: None,
            life: None,
            figures: None,
            lanes: RefCell::default(),
            queue_lanes: RefCell::default(),
            message: RefCell::default(),
            narrative: RefCell::default(),
            charts: RefCell::default(),
        };
        view.focus = view.focus.with_default_selection(model);
        view.focus = match model.leading_violation() {
            Some(violation) => view.focus.on_violation(model, violation),
            None => view.focus.at_event(model, event_before_first_fault(model)),
        };
        view.clock = model.at(view.focus.event) as f64;
        view
    }

    /// Whether the command can work here. Panels leave out the controls of one that cannot.
    pub(crate) fn offers(&self, command: &Command) -> bool {
        self.is_on_desktop || !command.needs_desktop()
    }

    /// The current theme's colours.
    pub fn tokens(&self) -> &'static Tokens {
        self.theme.tokens()
    }

    /// The time shown, in ns. During playback it lies between two events, unless the run plays in steps.
    pub(crate) fn now(&self, model: &Model) -> u64 {
        if self.playing && !plays_in_steps(model) { self.clock as u64 } else { model.at(self.focus.event) }
    }

    /// The story, cached until the language changes or the trace grows.
    pub(crate) fn narrative(&self, model: &Model) -> Rc<Narrative> {
        let (mut cache, key) =
            (self.narrative.borrow_mut(), (self.language.clone(), model.story_events(), model.len()));
        cache.take_if(|(cached_key, _)| *cached_key != key);
        Rc::clone(
            &cache.get_or_insert_with(|| (key, Rc::new(Narrative::new(model, model.story_lines(&self.language))))).1,
        )
    }

    /// The charts, cached until the selected partition changes or the trace grows.
    pub(crate) fn charts(&self, model: &Model) -> Rc<[Chart]> {
        let (mut cache, key) = (self.charts.borrow_mut(), (self.focus.partition, model.len()));
        cache.take_if(|(cached_key, _)| *cached_key != key);
        Rc::clone(&cache.get_or_insert_with(|| (key, charts(model, self.focus.partition).into())).1)
    }

    /// Whether the last frame had any of these panels.
    pub(crate) fn shows_any(&self, panes: &[Pane]) -> bool {
        panes.iter().any(|pane| self.places.contains_key(pane))
    }

    /// The rows of the event list.
    pub fn rows(&mut self, model: &Model) -> Arc<EventRows> {
        if let Some((count, rows)) = &self.filter.rows
            && *count == model.len()
        {
            return Arc::clone(rows);
        }
        let rows = match &self.filter.query {
            Some(query) => EventRows::filtered(model, query),
            None => EventRows::all(model),
        };
        let rows = Arc::new(rows);
        self.filter.rows = Some((model.len(), Arc::clone(&rows)));
        rows
    }

    /// A value that depends only on the instant that is shown and on `inputs`, which is kept while both stay the same.
    pub(crate) fn cached<T: Send + Sync + 'static>(
        &self,
        model: &Model,
        inputs: impl egui::AsIdSalt,
        build: impl FnOnce() -> T,
    ) -> Arc<T> {
        self.of_instant.get((self.focus.event, self.now(model), model.len()), egui::Id::unique(inputs), build)
    }

    /// The inspection of the focused event. Comparing two states takes too long for playback, so it has no changes then.
    pub fn inspection(&self, model: &Model) -> Arc<Option<Inspection>> {
        self.cached(model, ("inspection", self.focus.violation, self.playing), || {
            let violations = &model.outline().violations;
            let report = self.focus.violation.and_then(|number| violations.get(number)).map(|item| item.index);
            let inspect = if self.playing { inspect_without_changes } else { inspect };
            inspect(model, self.focus.event, report)
        })
    }

    /// The result of the run, cached until the trace grows.
    pub fn result(&mut self, model: &Model) -> Arc<ResultTable> {
        if let Some((count, result)) = &self.result
            && *count == model.len()
        {
            return Arc::clone(result);
        }
        let result = Arc::new(result_table(model));
        self.result = Some((model.len(), Arc::clone(&result)));
        result
    }

    /// The selected record's history from its send on, cached until the selection changes or the trace grows.
    pub fn life(&mut self, model: &Model) -> Option<Arc<Life>> {
        let Some(Thing::Record(record)) = self.focus.thing else { return None };
        if let Some((count, life)) = &self.life
            && (*count, life.record) == (model.len(), record)
        {
            return Some(Arc::clone(life));
        }
        let life = Arc::new(model.life(record));
        self.life = Some((model.len(), Arc::clone(&life)));
        Some(life)
    }

    /// The statistics of the selected time range, cached until the range changes or the trace grows.
    pub fn figures(&mut self, model: &Model) -> Option<Arc<RangeSummary>> {
        let range = self.range?;
        if let Some((count, figures)) = &self.figures
            && (*count, figures.range) == (model.len(), range)
        {
            return Some(Arc::clone(figures));
        }
        let figures = Arc::new(range_summary(model, range));
        self.figures = Some((model.len(), Arc::clone(&figures)));
        Some(figures)
    }

    /// The timeline's lanes for `view`, cached until the view changes or the trace grows.
    pub fn lanes(&self, model: &Model, view: View) -> Rc<Lanes> {
        let mut cache = self.lanes.borrow_mut();
        if let Some((cached_view, count, lanes)) = &*cache
            && (*cached_view, *count) == (view, model.len())
        {
            return Rc::clone(lanes);
        }
        let lanes = Rc::new(Lanes::of(model, &view));
        *cache = Some((view, model.len(), Rc::clone(&lanes)));
        lanes
    }

    /// The lanes of queues for `view`, cached until the view or the selected queue changes, or the trace grows.
    pub fn queue_lanes(&self, model: &Model, view: View) -> Rc<QueueLanes> {
        let (mut cache, key) = (self.queue_lanes.borrow_mut(), (view, self.focus.queue, model.len()));
        cache.take_if(|(cached_key, _)| *cached_key != key);
        Rc::clone(&cache.get_or_insert_with(|| (key, Rc::new(queue_lanes(model, &view, self.focus.queue)))).1)
    }

    /// The selected message's history, cached until the selection changes or the trace grows.
    pub fn message_history(&self, model: &Model) -> Option<Rc<MessageHistory>> {
        let Some(Thing::Message(id)) = self.focus.thing else { return None };
        let mut cache = self.message.borrow_mut();
        cache.take_if(|(count, history)| (*count, history.id) != (model.len(), id));
        Some(Rc::clone(&cache.get_or_insert_with(|| (model.len(), Rc::new(model.message_history(id)))).1))
    }

    /// Whether an event is dimmed because it is outside the causal slice being shown.
    pub fn dimmed(&self, event: usize) -> bool {
        self.slice && !self.sliced.contains(&event)
    }
}

/// The initial event for a run without a violation: the one before the first fault.
fn event_before_first_fault(model: &Model) -> usize {
    let without_faults = (model.support().navigation.first_event)(model);
    model.outline().faults.first().map_or(without_faults, |fault| fault.index.saturating_sub(1))
}

//! Splits a run into chapters. Each chapter starts when a fault begins, a fault ends or a phase begins.

use plan::FaultType;
use sorted::{Map, Set};
use trace::{Event, EventKind, Name, Phase};

use super::changes::{ChapterChanges, Granularity};
use super::summary;
use crate::describe::program::{describe_step, without_last_write};
use crate::fold::ClusterState;
use crate::stalls::{Findings, ReadWait, Stalls};
use crate::story::{Digest, FaultHeading, FiredFault, Statement, Story, StoryChapter, StoryLine};

/// A wait for a request that was in flight at a fault begins up to this long before the fault.
const IN_FLIGHT_NS: u64 = 1_000_000_000;

/// The heading of the current chapter.
struct Heading {
    line: StoryLine,
    /// Whether the heading already implies the process changes at its instant, so that they need no lines.
    implies_process_changes: bool,
    /// The number of the fault that begins or ends.
    fault: Option<usize>,
}

/// Builds the story and its digest incrementally from a run's events.
pub struct DigestBuilder {
    story: Story,
    notes: Vec<String>,
    fault_numbers: Map<Name, usize>,
    changes: ChapterChanges,
    /// The time and index of each note shown in this chapter.
    shown_notes: Vec<(u64, u32)>,
    violations: Vec<StoryLine>,
    heading: Option<Heading>,
    /// The latest `StepReached`, with its name and whether the program is before it.
    step: Option<(trace::EventId, Name, bool)>,
    /// The nodes that settle heals, if they are only a live core.
    core: Option<Vec<String>>,
    /// Start of the chaos phase, in nanoseconds.
    chaos_start: u64,
    /// Set when the verify phase begins. From then on, only violations are recorded.
    finished: bool,
    /// The time of the latest event before that, in nanoseconds.
    observed_until: u64,
    /// `None` without a plan.
    stalls: Option<Box<Stalls>>,
}

impl DigestBuilder {
    /// Starts a digest. `notes` are the texts of the scenario's notes, in order.
    pub fn new(title: String, notes: Vec<String>) -> DigestBuilder {
        DigestBuilder {
            story: Story { title, ..Story::default() },
            notes,
            fault_numbers: Map::new(),
            changes: ChapterChanges::default(),
            shown_notes: Vec::new(),
            violations: Vec::new(),
            heading: None,
            step: None,
            core: None,
            chaos_start: 0,
            finished: false,
            observed_until: 0,
            stalls: None,
        }
    }

    /// Names the nodes that settle heals, if they are only a live core.
    #[must_use]
    pub fn with_core(mut self, core: &plan::Core) -> DigestBuilder {
        if let plan::Core::Nodes(names) = core {
            self.core = Some(names.clone());
        }
        self
    }

    /// Adds lines to the story for long waits, slow readers and repeated errors, which name the plan's settings. Leaves the
    /// plan's unused topics out of the digest.
    #[must_use]
    pub fn with_plan(mut self, plan: &plan::Plan) -> DigestBuilder {
        self.stalls = Some(Box::new(Stalls::new(plan)));
        self.changes.set_plan(plan);
        self.with_core(&plan.phases.core)
    }

    /// Keeps the waits for [`DigestBuilder::read_waits`]. Has an effect only after [`DigestBuilder::with_plan`].
    #[must_use]
    pub fn with_read_waits(mut self) -> DigestBuilder {
        self.stalls.iter_mut().for_each(|stalls| stalls.keep_read_waits());
        self
    }

    /// Every wait of a reader so far. The story has the long ones whose obstacle is known.
    pub fn read_waits(&self) -> Vec<ReadWait> {
        self.stalls.as_ref().map_or(Vec::new(), |stalls| stalls.read_waits(self.observed_until))
    }

    /// Whether an event at this time must be observed even if it is traffic, which otherwise may be left out.
    #[inline]
    pub fn needs_event_at(&self, at: u64) -> bool {
        self.stalls.as_ref().is_some_and(|stalls| stalls.is_sample_due(at)) && !self.finished
    }

    /// Records an event. `state` must already reflect it.
    pub fn observe(&mut self, event: &Event, state: &ClusterState) {
        if !self.finished {
            self.observed_until = event.at;
        }
        if self.needs_event_at(event.at) {
            self.stalls.iter_mut().for_each(|stalls| stalls.sample(state));
        }
        match &event.kind {
            // The most frequent kinds, none of which appears in the story.
            EventKind::FrameSent(_)
            | EventKind::FrameDelivered(_)
            | EventKind::RecordSent { .. }
            | EventKind::RecordAcked { .. }
            | EventKind::RecordPolled { .. }
            | EventKind::RecordProcessed { .. } => {}
            EventKind::Violation { oracle, summary, .. } => {
                // The violation of a program follows its failure, whose long message the verdict has.
                let problem = (oracle.as_str() == "program").then(|| self.changes.programs.take_failure()).flatten();
                let summary = problem.map_or(&**summary, |problem| problem.as_str());
                let violation = Statement::Violation { oracle: oracle.to_string(), summary: summary.to_owned() };
                self.violations.push(StoryLine::new(event.at, violation));
            }
            EventKind::ProgramFailed { .. } => self.changes.programs.observe(event, false),
            _ if self.finished => {}
            EventKind::PhaseBegan { phase } => self.on_phase(*phase, event.at, state),
            EventKind::FaultBegan { fault, kind, target } => {
                self.on_fault_began(event, *fault, *kind, *target, state);
            }
            EventKind::StepReached { step, is_before } => self.step = Some((event.id, *step, *is_before)),
            EventKind::FaultEnded { fault } => {
                let number = self.fault_numbers.get(fault).copied().unwrap_or(0);
                if let Some(fired) = self.story.faults.iter_mut().find(|it| it.id == fault.as_str()) {
                    fired.end = Some(event.at);
                }
                // A fault that ends at the instant it began gets no second heading.
                if self.heading.as_ref().is_some_and(|it| it.line.at == event.at && it.fault == Some(number)) {
                    return;
                }
                let heading =
                    Heading { fault: Some(number), ..Heading::new(event.at, Statement::FaultHealed { number }) };
                self.start_chapter(Some(heading), state);
            }
            EventKind::NoteShown { note } => self.shown_notes.push((event.at, *note)),
            _ => {
                self.stalls.iter_mut().for_each(|stalls| stalls.observe(event, state));
                let heading = self.heading.as_ref();
                let implied_by_heading =
                    heading.is_some_and(|heading| heading.implies_process_changes && heading.line.at == event.at);
                self.changes.observe(event, state, implied_by_heading);
            }
        }
    }

    fn on_fault_began(
        &mut self,
        event: &Event,
        fault: Name,
        kind: Name,
        target: trace::FaultTarget,
        state: &ClusterState,
    ) {
        let next_number = self.fault_numbers.len() + 1;
        let number = *self.fault_numbers.entry(fault).or_insert(next_number);
        let (roles, elected_roles) = target.only_node().map(|node| self.changes.roles(node, state)).unwrap_or_default();
        let [step, short_step] = match self.step {
            Some((id, name, is_before)) if id == event.cause => {
                [name, without_last_write(name)].map(|name| format!(", {}", describe_step(name, is_before)))
            }
            _ => [String::new(), String::new()],
        };
        let id = fault;
        let fault = FaultHeading { number, action: format!("{kind} {target}"), roles, step, short_step, elected_roles };
        if number == next_number {
            self.story.faults.push(FiredFault::new(event, id, &fault, target));
        }
        let heading = Heading {
            line: StoryLine::new(event.at, Statement::FaultBegan(fault)),
            // A rolling restart's heading lists all its nodes, but they restart at different times.
            implies_process_changes: FaultType::parse(kind.as_str()) != Some(FaultType::RollingRestart),
            fault: Some(number),
        };
        self.start_chapter(Some(heading), state);
    }

    fn on_phase(&mut self, phase: Phase, at: u64, state: &ClusterState) {
        match phase {
            Phase::Warmup => {}
            // Discards the changes made during startup.
            Phase::Chaos => {
                self.chaos_start = at;
                self.changes.begin();
            }
            Phase::Settle => {
                self.start_chapter(Some(Heading::new(at, Statement::Settle { core: self.core.clone() })), state);
            }
            Phase::Verify => {
                self.start_chapter(None, state);
                self.finished = true;
            }
        }
    }

    /// Ends the current chapter and begins the next.
    fn start_chapter(&mut self, heading: Option<Heading>, state: &ClusterState) {
        let (lines, net) = self.render_chapter(state);
        self.changes.start_chapter();
        let heading = match (std::mem::replace(&mut self.heading, heading), lines.first()) {
            (Some(ended), _) => ended.line,
            (None, Some(first)) => StoryLine::new(first.at.min(self.chaos_start), Statement::BeforeFaults),
            (None, None) => return,
        };
        self.story.chapters.push(StoryChapter { heading, lines, net, is_in_digest: true });
    }

    /// Returns the current chapter's lines of the story, and its net changes.
    fn render_chapter(&mut self, state: &ClusterState) -> (Vec<StoryLine>, Vec<Statement>) {
        let timed = self.changes.render(Granularity::Timed, state).into_iter();
        let mut lines: Vec<StoryLine> = timed.map(|(at, statement)| StoryLine::new(at, statement)).collect();
        let mut net: Vec<Statement> =
            self.changes.render(Granularity::Net, state).into_iter().map(|(_, statement)| statement).collect();
        for (at, index) in self.shown_notes.drain(..) {
            let text = self.notes.get(index as usize).map_or("", String::as_str);
            let note = Statement::Note { index, text: crate::text::one_line(text).into_owned() };
            net.push(note.clone());
            lines.push(StoryLine::new(at, note));
        }
        // Sorted by name, because which of two oracles detects a loss first depends on the schedule.
        let mut violations: Vec<Statement> = self.violations.iter().map(|line| line.statement.clone()).collect();
        sorted::sort_by_key(&mut violations, Statement::text);
        net.extend(violations);
        lines.append(&mut self.violations);
        sorted::sort_by_key(&mut lines, |line| line.at);
        // The digest has no line twice.
        let mut seen = Set::new();
        net.retain(|statement| seen.insert(statement.text()));
        (lines, net)
    }

    /// Adds a line to the chapter of its time.
    fn insert_story_line(&mut self, line: StoryLine) {
        let chapters = &mut self.story.chapters;
        let has_chapter = chapters
            .first()
            .is_some_and(|first| first.heading.at <= line.at || first.heading.statement == Statement::BeforeFaults);
        if !has_chapter {
            let heading = StoryLine::new(line.at.min(self.chaos_start), Statement::BeforeFaults);
            chapters.insert(0, StoryChapter { heading, lines: Vec::new(), net: Vec::new(), is_in_digest: false });
        }
        let index = chapters.partition_point(|chapter| chapter.heading.at <= line.at).saturating_sub(1);
        let chapter = &mut chapters[index];
        chapter.heading.at = chapter.heading.at.min(line.at);
        chapter.lines.insert(chapter.lines.partition_point(|other| other.at <= line.at), line);
    }

    /// Closes the last chapter and returns the digest, with `closing` as its last lines.
    pub fn finish(self, closing: Vec<String>, state: &ClusterState) -> Digest {
        Digest { closing, ..self.finish_story(state).to_digest() }
    }

    /// Closes the last chapter and returns the story, which has no closing lines yet.
    pub fn finish_story(mut self, state: &ClusterState) -> Story {
        let has_early_programs = !self.finished && !self.changes.programs.is_empty();
        if has_early_programs && !self.changes.has_begun() {
            // A program has ended the run during the warmup, whose other changes are not part of the story.
            self.changes.begin();
        }
        if self.heading.is_some() || has_early_programs {
            self.start_chapter(None, state);
        }
        if let Some(stalls) = self.stalls.take() {
            let Findings { waits, short_waits, errors, lines } = stalls.finish();
            let chapter_at = |at: u64| self.story.chapters.partition_point(|chapter| chapter.heading.at <= at);
            let keyed = waits.iter().map(|wait| ((chapter_at(wait.at + IN_FLIGHT_NS), wait.is_write), wait));
            let of_waits = summary::of_waits(keyed);
            let errors = errors.into_iter().map(|(it, line)| ((chapter_at(line.0), it.operation, it.error), line));
            let of_errors = summary::of_alike(errors);
            for (at, statement) in of_waits.into_iter().chain(of_errors).chain(lines) {
                self.insert_story_line(StoryLine::new(at, statement));
            }
            self.story.waits = waits;
            self.story.short_waits = short_waits;
        }
        let failures = self.changes.programs.render(Granularity::Timed).into_iter().map(|(at, _)| at);
        if let Some(first) = self.violations.iter().map(|line| line.at).chain(failures).min() {
            self.heading = Some(Heading::new(first.min(state.at), Statement::FinalChecks));
            self.start_chapter(None, state);
        }
        self.story
    }
}

impl Heading {
    fn new(at: u64, statement: Statement) -> Heading {
        Heading { line: StoryLine::new(at, statement), implies_process_changes: true, fault: None }
    }
}

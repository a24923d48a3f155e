//! The commands that panels and keys emit. They never change shared state themselves; the app applies commands in one
//! place.

use std::path::PathBuf;

use plan::System;
use trace::{Name, Partition};

use crate::app::layouts::Preset;
use crate::model::{At, Channel, Direction, Jump, RecordId};
use crate::run::timing::TimeChange;
use crate::run::{Experiment, Job, QuickFault, RunOptions};

/// The size of a step through the trace.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stride {
    /// This many rows of the filtered event list.
    Events(usize),
    /// To the next event of the same node.
    Node,
    /// To the next event of the same partition or queue.
    Partition,
}

/// A user action.
#[derive(Clone, PartialEq, Debug)]
pub enum Command {
    /// Go to the event with this index.
    Event(usize),
    /// Go to the event with this index, and keep the violation whose step it is.
    StepOfViolation(usize),
    /// Select this node.
    Node(Name),
    /// Select this partition.
    Partition(Partition),
    /// Select this consumer group.
    Group(Name),
    /// Select this user service.
    Service(Name),
    /// Select this record and show its history from its send on.
    Record(RecordId),
    /// Select this queue.
    Queue(Name),
    /// Select the queue broker's message with this id, and show its history.
    Message(u64),
    /// Open the record search, prefilled with this text.
    FindRecord(String),
    /// Toggle whether the selected node and partition follow the focused event.
    Follow,
    /// Select this offset of a partition and the record stored there.
    Offset(Partition, i64, Option<RecordId>),
    /// Move the cursor to this event without a history entry.
    Scrub(usize),
    /// Step forward or backward.
    Step(Stride, Direction),
    /// Go to the next or previous violation, leader change, fault, note or severe event.
    Jump(Jump, Direction),
    /// Go to the next or previous search match.
    Find(Direction),
    /// Go to the target of a deep link.
    GoTo(At),
    /// Go to the first event.
    First,
    /// Go to the last event.
    Last,
    /// Go back in the focus history.
    Back,
    /// Go forward in the focus history.
    Forward,
    /// Play or pause.
    Play,
    /// Set the playback speed, in simulated seconds per second.
    Speed(f64),
    /// Toggle whether playback slows down around faults and elections. If it does, the speed is a factor.
    Pace,
    /// Show only events that match; an empty text shows all.
    Filter(String),
    /// Filter the outline to nodes, partitions and groups whose names contain this text.
    Want(String),
    /// Copy the `odradek view` command that opens the current focus.
    CopyMoment,
    /// Open the note dialog for the focused event.
    AskNote,
    /// Save a note at the focused event. An empty text deletes the note.
    Note(String),
    /// Give keyboard focus to the search field.
    Search,
    /// Open the go-to-time dialog.
    AskTime,
    /// Scale the timeline's visible range by this factor.
    Zoom(f64),
    /// Pan the timeline by this fraction of its width.
    Pan(f32),
    /// Centre the timeline and the logs on the focus.
    Centre,
    /// Show the whole run.
    Fit,
    /// Toggle the timeline's axis between time and event rank.
    Axis,
    /// Select a time range in ns, or clear the selection.
    Select(Option<(u64, u64)>),
    /// Start the selected time range at the focus.
    RangeFrom,
    /// End the selected time range at the focus.
    RangeTo,
    /// Zoom the timeline to the selected time range.
    ZoomToRange,
    /// Scale the cell width of the replica logs by this factor.
    LogZoom(f32),
    /// Scroll the replica logs to start at this offset.
    LogFrom(f64),
    /// Show or hide records that were truncated earlier.
    Graveyard,
    /// Toggle dimming of the events that did not lead to the focus.
    Slice,
    /// Pin or unpin the focused partition's lanes.
    Pin,
    /// Hide or show the lanes of the focused node.
    Hide,
    /// Show all nodes again.
    ShowAll,
    /// Switch to this layout.
    Layout(Preset),
    /// Restore the default layouts.
    ResetLayouts,
    /// Toggle between the light and dark theme.
    Theme,
    /// Zoom the UI in by this many steps, or out if negative. 0 resets to 100 %.
    Enlarge(i8),
    /// Toggle animations.
    ReduceMotion,
    /// Set the language of the scenario's notes.
    Language(String),
    /// Show or close the keys and the legend.
    Help,
    /// Show or close the command palette.
    Palette,
    /// Start the tour, or go to its next step.
    TourNext,
    /// Go to the tour's previous step.
    TourBack,
    /// End the tour.
    TourEnd,
    /// Open the file dialog.
    AskFile,
    /// Open a trace.
    Open(PathBuf),
    /// Open the dialog that runs a scenario.
    AskRun,
    /// Open or close the editor of the run's faults and settings.
    Edit,
    /// Open the editor with a new scenario on this kind of broker.
    New(System),
    /// Open the editor, and its dialog that saves the scenario as a test.
    AskSave,
    /// Write the file that this dialog shows, and run its test.
    SaveTest,
    /// Run the editor's scenario.
    RunDraft,
    /// Make these changes in the editor, each written `PATH=VALUE`, and run it.
    TryFix(Vec<String>),
    /// Change a time of the fault with this id in the editor, and run it.
    MoveFault(Name, TimeChange),
    /// Run `odradek likelihood` to find when the failure became likely.
    AskLikelihood,
    /// Start a job, stopping the current one.
    Run(Box<Job>),
    /// Open the dialog that runs a scenario, with these options.
    Prefill(Box<RunOptions>),
    /// Stop the current job.
    StopRun,
    /// Open the file dialog for a second trace.
    AskBeside,
    /// Open a trace beside the current one.
    OpenBeside(PathBuf),
    /// Go to the first difference between the two traces.
    FirstDifference,
    /// Close the second trace.
    CloseBeside,
    /// Close the first trace, and show the second alone.
    KeepBeside,
    /// Open the bundled example.
    OpenExample,
    /// Rerun the plan with this fault at the focus, and show both runs side by side.
    Inject(QuickFault),
    /// Show the gallery of scenarios.
    Gallery,
    /// Switch to the layout Investigate, at the first violation and its causes.
    ShowWhy,
    /// Close the overlays, or else clear the selected time range, or else clear the search.
    Clear,
    /// Rerun the plan with this change, and show both runs side by side.
    Try(Experiment),
    /// Play up to the lesson with this index, or leave the lessons.
    Lesson(Option<usize>),
    /// Run the experiment of the lesson that is shown.
    TryLesson,
    /// Apply these commands to the view as one step of the history.
    Together(Vec<Command>),
}

impl Command {
    /// The command that selects a partition or a queue.
    pub(crate) fn select(channel: Channel) -> Command {
        match channel {
            Channel::Partition(partition) => Command::Partition(partition),
            Channel::Queue(queue) => Command::Queue(queue),
        }
    }
    /// Whether the command needs files or the program `odradek`, which a browser lacks.
    pub(crate) fn needs_desktop(&self) -> bool {
        use Command as C;
        matches!(
            self,
            C::AskFile
                | C::AskBeside
                | C::OpenExample
                | C::Gallery
                | C::AskRun
                | C::Edit
                | C::New(_)
                | C::AskSave
                | C::SaveTest
                | C::RunDraft
                | C::Prefill(_)
                | C::TryFix(_)
                | C::MoveFault(..)
                | C::TryLesson
                | C::AskLikelihood
                | C::Run(_)
                | C::StopRun
                | C::Inject(_)
                | C::Try(_)
                | C::CopyMoment
                | C::AskNote
                | C::Note(_)
        )
    }
}

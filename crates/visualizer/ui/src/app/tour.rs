//! The guided tour over the open trace.

use crate::app::layouts::{Pane, Preset};

/// One step of the tour, which explains a panel.
pub struct Step {
    /// The step's heading.
    pub title: &'static str,
    /// Two or three sentences.
    pub text: &'static str,
    /// The panel to highlight.
    pub pane: Option<Pane>,
}

impl Step {
    /// The layout that has the step's panel.
    pub(crate) fn preset(&self) -> Preset {
        if self.pane == Some(Pane::Explanation) { Preset::Triage } else { Preset::Watch }
    }
}

/// The steps that apply. The last of [`STEPS`] starts a run, which only the desktop app can do.
pub(crate) fn steps(is_on_desktop: bool) -> &'static [Step] {
    if is_on_desktop { STEPS } else { &STEPS[..STEPS.len() - 1] }
}

/// The steps in order.
pub const STEPS: &[Step] = &[
    Step {
        title: "The map",
        text: "Data flows from the producers on the left through the brokers to the consumers. Each broker has one colour \
               in every panel, and a crown marks a leader. Amber and red mean trouble.",
        pane: Some(Pane::Map),
    },
    Step {
        title: "The story",
        text: "The faults and their effects, with the scenario's notes. Click a line to go there. Space plays the run, \
               slowly around faults and elections and fast between them.",
        pane: Some(Pane::Story),
    },
    Step {
        title: "The timeline",
        text: "The whole run: its faults, the times when services waited, and the leaders. Drag to move through time. \
               The panel beside it shows the partition or queue that is selected on the map.",
        pane: Some(Pane::Overview),
    },
    Step {
        title: "Find the cause",
        text: "The layout Investigate says what harm was done, and lists the steps that led to it. Click a step to see \
               that moment. If a run has a violation, \"Show me why\" leads here.",
        pane: Some(Pane::Explanation),
    },
    Step {
        title: "Break it yourself",
        text: "Right-click a node on the map to crash, pause or cut it off at this moment, and compare both runs. \
               Edit changes any fault or setting, and saves the run as a test. ? shows the keys.",
        pane: Some(Pane::Map),
    },
];

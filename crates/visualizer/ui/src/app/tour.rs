//! The guided tour over the bundled example.

use crate::app::layouts::Pane;

/// One step of the tour, which explains a panel.
pub struct Step {
    /// The step's heading.
    pub title: &'static str,
    /// Two or three sentences.
    pub text: &'static str,
    /// The panel to highlight.
    pub pane: Option<Pane>,
}

/// The steps in order.
pub const STEPS: &[Step] = &[
    Step {
        title: "A replay, and one focus",
        text: "This is a recorded run of a whole Kafka cluster. All panels show the cluster right after the event in focus. \
               The line above says what went wrong and names the fault behind it.",
        pane: None,
    },
    Step {
        title: "Outline",
        text: "What the oracles found, which faults were injected, every node and partition. A click moves the focus there. \
               V, L and X go to the next violation, leader change and fault.",
        pane: Some(Pane::Outline),
    },
    Step {
        title: "Cluster",
        text: "Every node has a fixed place on a ring. Bars mark the lines that a fault cuts. Messages move along the lines: \
               triangles are Kafka's, diamonds ZooKeeper's, crosses are lost ones.",
        pane: Some(Pane::Cluster),
    },
    Step {
        title: "Replica logs",
        text: "One row per replica, one cell per offset, coloured and numbered by leader epoch. A crown marks the leader, a \
               triangle each replica's high watermark. Cells outlined in red differ from the leader; struck-through ones were truncated.",
        pane: Some(Pane::Logs),
    },
    Step {
        title: "Timeline",
        text: "The whole run over time: events and their severity, faults, leaders, replicas in sync. Drag to move the focus. \
               W and S zoom, Space plays.",
        pane: Some(Pane::Timeline),
    },
    Step {
        title: "Inspector",
        text: "The event in focus, what it changed, and why it happened. Click a step under Why to go there; the last \
               one is the beginning.",
        pane: Some(Pane::Inspector),
    },
    Step {
        title: "Events",
        text: "Every event, in order. The search takes words such as kind:Truncated, node:broker-1, partition:orders/0 or \
               `leader-change after crash within 5s`. ? shows all keys, Ctrl+K finds every command.",
        pane: Some(Pane::Events),
    },
];

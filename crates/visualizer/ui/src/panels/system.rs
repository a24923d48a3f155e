//! Declares the parts of panels that depend on the kind of broker.

use egui::{Rect, Ui};
use trace::Name;

use super::Scene;
use super::cluster::Notes;
use super::legend::{Row, Section};
use super::palette::Entry;
use crate::app::command::Command;
use crate::layout::{Ring, RingNode};
use crate::model::Model;
use crate::theme::Tokens;

/// The parts of panels that depend on the kind of broker.
pub(crate) struct Panels {
    /// Paints the panel that shows the contents of the brokers.
    pub contents: fn(&Scene, &mut Ui, &mut Vec<Command>),
    /// Paints the outline's sections between the filter and the nodes.
    pub(super) outline: fn(&Scene, &mut Ui, &mut Vec<Command>),
    /// Paints over the nodes of the panel Cluster, which occupies the rectangle.
    pub(super) cluster: fn(&Scene, &Ui, &Ring, Rect, &mut Vec<Command>),
    /// The node that leads the selection, with a note such as `leads email/0`.
    pub(super) selected_leader: fn(&Scene) -> Option<(Name, String)>,
    /// Removes the notes of a node that `cluster` would repeat or cover.
    pub(super) trim_notes: fn(&RingNode, Notes) -> Notes,
    /// The legend's section for `contents`.
    pub(super) contents_legend: fn(&Tokens) -> Section,
    /// The legend's rows for the nodes that are neither brokers nor clients.
    pub(super) cluster_legend: fn(&Tokens) -> Vec<Row>,
    /// Adapts a row of the table of keys. `None` if the keys do nothing with this broker.
    pub(super) key_action: fn(keys: &str, action: &'static str) -> Option<&'static str>,
    /// Adapts an entry of the command palette. `None` if the command does nothing with this broker.
    pub(super) palette_entry: fn(&Model, Entry) -> Option<Entry>,
}

impl Scene<'_> {
    pub(crate) fn panels(&self) -> &'static Panels {
        &self.model.support().panels
    }
}

//! Declares the parts of panels that depend on the kind of broker.

use egui::Ui;

use super::Scene;
use super::legend::Section;
use super::palette::Entry;
use crate::app::command::Command;
use crate::model::Model;
use crate::theme::Tokens;

/// The parts of panels that depend on the kind of broker.
pub(crate) struct Panels {
    /// Paints the panel that shows the contents of the brokers.
    pub contents: fn(&Scene, &mut Ui, &mut Vec<Command>),
    /// Paints the outline's sections between the filter and the nodes.
    pub(super) outline: fn(&Scene, &mut Ui, &mut Vec<Command>),
    /// The legend's section for `contents`.
    pub(super) contents_legend: fn(&Tokens) -> Section,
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

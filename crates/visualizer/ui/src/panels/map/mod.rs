//! Paints the map.

use egui::Ui;

use crate::app::command::Command;
use crate::panels::Scene;

/// Paints the panel.
pub fn ui(_scene: &Scene, _ui: &mut Ui, _commands: &mut Vec<Command>) {}

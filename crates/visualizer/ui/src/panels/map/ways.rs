//! Paints the ways of the inputs above the map.

use egui::{RichText, Ui};
use figures::way::ways;

use crate::panels::Scene;

/// The number of ways for which the map gives up room.
const MAX_WAYS: usize = 2;

/// Paints nothing unless the run has programs and flows.
pub fn ui(Scene { model, tokens, .. }: &Scene, ui: &mut Ui) {
    let Some(plan) = model.plan().filter(|plan| plan.has_programs()) else { return };
    for way in ways(plan, &Vec::from_iter(model.journeys())).iter().take(MAX_WAYS) {
        ui.horizontal_wrapped(|ui| {
            for (index, stop) in way.iter().enumerate() {
                let text = format!("{} {}", if index == 0 { "  Way:" } else { "→" }, stop.label);
                ui.label(match &stop.failure {
                    Some(failure) => RichText::new(format!("{text} ({failure})")).color(tokens.violation_text),
                    None => RichText::new(text).color(tokens.muted),
                });
            }
        });
    }
}

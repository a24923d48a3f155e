//! Paints the lists of variants: on a scenario in the gallery, and in the toolbar for the open run.

use std::path::Path;

use egui::{Align, ComboBox, Layout, Rect, Ui, UiBuilder, WidgetInfo, accesskit::Role};

use super::{Action, Gallery, poll_again};
use crate::app::command::Command;
use crate::run::{RunOptions, Scenarios, Variant, catalogue};

/// Adds the list of a scenario's variants at the top right of `area`, if it has any.
pub(super) fn choice(gallery: &Gallery, scenario: &str, area: Rect, ui: &mut Ui, action: &mut Option<Action>) {
    let Some(variants) = gallery.scenarios.variants(scenario) else { return poll_again(ui.ctx()) };
    if variants.len() < 2 {
        return;
    }
    let builder = UiBuilder::new().id_salt(scenario).max_rect(area).layout(Layout::right_to_left(Align::Min));
    let label = format!("Variants of {}", catalogue::short_name(scenario));
    let preferred = Variant::preferred(&variants).map_or("", |variant| &variant.name);
    let text = format!("{} variants", variants.len());
    if let Some(variant) = menu(&mut ui.new_child(builder), &text, &label, &variants, preferred) {
        *action = Some(Action::Run(scenario.to_owned(), Some(variant)));
    }
}

/// Adds a button that opens the list, with `marked` highlighted. Returns the variant that was clicked.
fn menu(ui: &mut Ui, text: &str, label: &str, variants: &[Variant], marked: &str) -> Option<String> {
    let combo_box = ComboBox::from_id_salt(label).selected_text(text).width(0.0).height(400.0).show_ui(ui, |ui| {
        let mut clicked = None;
        for Variant { name, changes, .. } in variants {
            if ui.selectable_label(name == marked, name).on_hover_text(changes).clicked() {
                clicked = Some(name.clone());
            }
        }
        clicked
    });
    combo_box.response.widget_info(|| WidgetInfo::labeled(Role::ComboBox, true, label));
    combo_box.inner.flatten()
}

/// The open run, if it is one of a scenario's variants.
#[derive(Clone)]
pub(crate) struct OpenVariant {
    options: RunOptions,
    scenarios: Scenarios,
}

impl OpenVariant {
    /// Reads the scenario, variant and seed from the verdict beside a trace.
    pub fn of(trace: &Path, scenarios: impl FnOnce() -> Scenarios) -> Option<OpenVariant> {
        let options = RunOptions::of_trace(trace).filter(|options| !options.variant.is_empty())?;
        Some(OpenVariant { options, scenarios: scenarios() })
    }

    /// Sets the run whose variants [`variant_menu`] lists.
    pub fn publish(context: &egui::Context, variant: Option<&OpenVariant>) {
        context.data_mut(|data| data.insert_temp(OpenVariant::id(), variant.cloned()));
    }

    fn id() -> egui::Id {
        egui::Id::unique("open variant")
    }
}

/// Adds the list of the open run's variants, if it has any. A click runs that variant with the same seed.
pub fn variant_menu(ui: &mut Ui, commands: &mut Vec<Command>) {
    let open = ui.data(|data| data.get_temp::<Option<OpenVariant>>(OpenVariant::id())).flatten();
    let Some(OpenVariant { options, scenarios }) = open else { return };
    let Some(variants) = scenarios.variants(&options.scenario) else { return poll_again(ui.ctx()) };
    let Some(index) = variants.iter().position(|variant| variant.name == options.variant) else { return };
    let text = format!("variant {} of {}", index + 1, variants.len());
    if let Some(variant) = menu(ui, &text, "Variants", &variants, &options.variant) {
        commands.extend(RunOptions { variant, ..options }.job().ok().map(|job| Command::Run(Box::new(job))));
    }
}

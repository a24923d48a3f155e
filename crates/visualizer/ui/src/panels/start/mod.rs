//! Paints the gallery of scenarios.

mod cards;
mod rows;
mod variants;

use egui::{Align, Key, Layout, Modifiers, RichText, Ui, UiBuilder, WidgetInfo, accesskit::Role, vec2};

use crate::app::command::Command;
use crate::app::files::Entry;
use crate::panels::overlays::keep_focus;
use crate::run::catalogue::{self, Listed};
use crate::run::{Running, Scenarios};
use crate::theme::Tokens;
use crate::typography::{Bold, size};

pub(crate) use rows::short_row;
pub(crate) use variants::OpenVariant;
pub use variants::variant_menu;

/// The greatest width of the content, in points.
const MAX_WIDTH: f32 = 1120.0;
/// The space around and between cards, in points.
const GAP: f32 = 14.0;

/// The read-only input of the gallery for one frame.
pub(crate) struct Gallery<'a> {
    pub scenarios: &'a Scenarios,
    pub recent: &'a [Entry],
    /// The scenario of the run to go back to.
    pub previous: Option<&'a str>,
    /// The reason why the last trace did not open.
    pub failure: Option<&'a str>,
    /// Whether no dialog is above the gallery.
    pub has_keyboard: bool,
    pub tokens: &'static Tokens,
}

/// The search field's text, and the index of the match that Enter runs.
#[derive(Default)]
pub(crate) struct Search {
    text: String,
    selected: usize,
    /// Whether Odradek's own regression and search plans are shown.
    with_internal: bool,
}

/// A user action in the gallery.
pub(crate) enum Action {
    /// Run this scenario, with this variant or else the preferred one.
    Run(String, Option<String>),
    /// Run the lessons in this language.
    Learn(&'static str),
    /// Go back to the open run.
    Back,
    /// Toggle between the light and dark theme.
    Theme,
    /// Look for the program again.
    Retry,
    Command(Command),
}

/// Requests another frame while the program has not answered.
pub(crate) fn poll_again(context: &egui::Context) {
    context.request_repaint_after(std::time::Duration::from_millis(30));
}

/// Paints the gallery.
pub(crate) fn ui(gallery: &Gallery, search: &mut Search, ui: &mut Ui) -> Option<Action> {
    let mut action = None;
    let all = gallery.scenarios.all();
    egui::CentralPanel::default().frame(egui::Frame::NONE.fill(gallery.tokens.ground)).show(ui, |ui| {
        ui.style_mut().interaction.selectable_labels = false;
        centred(ui, |ui| {
            ui.add_space(22.0);
            show_header(gallery, ui, &mut action);
            ui.add_space(10.0);
            show_search(gallery, search, all.unwrap_or_default(), ui, &mut action);
            ui.add_space(GAP - 8.0);
        });
        let is_searching = !search.text.trim().is_empty();
        egui::ScrollArea::vertical().id_salt(is_searching).auto_shrink(false).show(ui, |ui| {
            centred(ui, |ui| match all {
                None => poll_again(ui.ctx()),
                Some(all) if is_searching => show_matches(gallery, search, all, ui, &mut action),
                Some(all) => {
                    let own = catalogue::own_groups(all);
                    if !own.is_empty() {
                        ui.scope(|ui| rows::groups(gallery, &own, ui, &mut action));
                        ui.add_space(GAP);
                    }
                    cards::ui(gallery, all, !own.is_empty(), ui, &mut action);
                    rows::groups(gallery, &catalogue::groups(all, false), ui, &mut action);
                    show_internal_choice(search, ui);
                    if search.with_internal {
                        rows::groups(gallery, &catalogue::groups(all, true), ui, &mut action);
                    }
                    ui.add_space(2.0 * GAP);
                }
            });
        });
    });
    action
}

fn centred(ui: &mut Ui, contents: impl FnOnce(&mut Ui)) {
    let area = ui.available_rect_before_wrap();
    let width = (area.width() - 2.0 * GAP).clamp(200.0, MAX_WIDTH);
    let left = (area.center().x - width / 2.0).round();
    ui.scope_builder(UiBuilder::new().max_rect(area.with_min_x(left).with_max_x(left + width)), contents);
}

fn show_header(gallery: &Gallery, ui: &mut Ui, action: &mut Option<Action>) {
    ui.horizontal(|ui| {
        ui.label(RichText::new("Odradek").size(size::DISPLAY).bold());
        ui.with_layout(Layout::right_to_left(Align::Center), |ui| {
            ui.spacing_mut().button_padding = vec2(10.0, 5.0);
            let button = &mut ui.visuals_mut().widgets.inactive;
            (button.weak_bg_fill, button.bg_stroke) =
                (gallery.tokens.panel, egui::Stroke::new(1.0, gallery.tokens.line));
            let back = gallery.previous.map(|name| (format!("Back to {name}"), "Esc", Action::Back));
            let buttons = [
                ("Theme".to_owned(), "Light or dark", Action::Theme),
                ("Run\u{2026}".to_owned(), "Run with a seed and settings (Ctrl+R)", Action::Command(Command::AskRun)),
                ("Open\u{2026}".to_owned(), "Open a trace (Ctrl+O)", Action::Command(Command::AskFile)),
            ];
            for (text, hint, clicked) in buttons.into_iter().chain(back) {
                if ui.button(text).on_hover_text(hint).clicked() {
                    *action = Some(clicked);
                }
            }
            ui.menu_button("New\u{2026}", |ui| {
                for system in plan::System::ALL {
                    if ui.button(format!("A scenario on {}", system.title())).clicked() {
                        *action = Some(Action::Command(Command::New(*system)));
                    }
                }
            });
        });
    });
    let purpose = "See what happens to your messages when brokers fail. One click simulates a scenario and plays it.";
    ui.label(RichText::new(purpose).size(size::LARGE).color(gallery.tokens.muted));
    if let Some(failure) = gallery.failure {
        ui.colored_label(gallery.tokens.violation_text, format!("\u{26a0} {failure}"));
    }
}

fn show_search(gallery: &Gallery, search: &mut Search, all: &[Listed], ui: &mut Ui, action: &mut Option<Action>) {
    let has_keyboard = gallery.has_keyboard && !egui::Popup::is_any_open(ui.ctx());
    let id = ui.scope_id().with("search");
    // Enter belongs to a button or a card that has the focus.
    let is_typing = has_keyboard && ui.memory(|memory| memory.focused().is_none_or(|focused| focused == id));
    let pressed = |key| is_typing && ui.input_mut(|input| input.consume_key(Modifiers::NONE, key));
    if pressed(Key::Escape) && std::mem::take(&mut search.text).is_empty() {
        *action = Some(Action::Back);
    }
    if !search.text.trim().is_empty() {
        let matches = catalogue::search(all, &search.text, search.with_internal);
        let step = isize::from(pressed(Key::ArrowDown)) - isize::from(pressed(Key::ArrowUp));
        search.selected = search.selected.saturating_add_signed(step).min(matches.len().saturating_sub(1));
        if let Some((name, _)) = matches.get(search.selected).filter(|_| pressed(Key::Enter)) {
            *action = Some(Action::Run(name.clone(), None));
        }
    }
    // The field nearly always has the focus, and its outline must not compete with the first card.
    ui.visuals_mut().selection.stroke.color = gallery.tokens.muted;
    let field = egui::TextEdit::singleline(&mut search.text)
        .id(id)
        .hint_text(RichText::new("Search the scenarios: mail, transactions, power loss\u{2026}").size(size::LARGE))
        .font(egui::FontId::proportional(size::LARGE))
        .background_color(gallery.tokens.panel)
        .margin(vec2(12.0, 8.0))
        .desired_width(f32::INFINITY);
    let response = ui.add(field);
    response.widget_info(|| WidgetInfo::labeled(Role::TextInput, true, "Search the scenarios"));
    if response.changed() {
        search.selected = 0;
    }
    if is_typing && ui.input(|input| !input.key_pressed(Key::Tab)) {
        keep_focus(&response);
    }
}

fn show_internal_choice(search: &mut Search, ui: &mut Ui) {
    ui.add_space(GAP);
    ui.checkbox(&mut search.with_internal, "Show Odradek's own regression and search plans");
}

fn show_matches(gallery: &Gallery, search: &mut Search, all: &[Listed], ui: &mut Ui, action: &mut Option<Action>) {
    let matches = catalogue::search(all, &search.text, search.with_internal);
    ui.weak(match matches.len() {
        0 => "No scenario matches.".to_owned(),
        1 => "One scenario matches. Enter runs it.".to_owned(),
        count => format!("{count} scenarios match. Enter runs the marked one."),
    });
    rows::list(gallery, &matches, Some(search.selected), ui, action);
    show_internal_choice(search, ui);
}

/// Dims the gallery, and paints `contents` in the middle of the window.
pub(crate) fn progress(context: &egui::Context, contents: impl FnOnce(&mut Ui)) {
    let style = context.global_style();
    let frame = egui::Frame::window(&style).inner_margin(20.0).stroke((1.0, style.visuals.hyperlink_color));
    let backdrop = crate::theme::thin(style.visuals.extreme_bg_color, 0.85);
    egui::Modal::new(egui::Id::unique("gallery progress")).frame(frame).backdrop_color(backdrop).show(context, |ui| {
        ui.set_width(340.0);
        ui.spacing_mut().item_spacing.y = 10.0;
        ui.vertical_centered(contents);
    });
}

/// Paints the progress of a job, and a button that stops it.
pub(crate) fn running(ui: &mut Ui, running: &Running, commands: &mut Vec<Command>) {
    ui.label(RichText::new(format!("Running {}", running.job.title)).size(size::LARGE));
    let fraction = match running.job.sweep {
        Some(seeds) => running.ran.len() as f32 / seeds.max(1) as f32,
        None => running.fraction().unwrap_or(0.0),
    };
    let bar = egui::ProgressBar::new(fraction).desired_width(320.0).animate(true);
    ui.add(bar.text(format!("{} s", running.lasted().as_secs())));
    if ui.button("Stop the run").clicked() || ui.input(|input| input.key_pressed(Key::Escape)) {
        commands.push(Command::StopRun);
    }
}

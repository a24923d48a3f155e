//! Paints the top of the gallery: the lessons, the scenario to begin with, the recent runs and the featured scenarios.

use egui::{Align, Align2, FontId, Layout, Pos2, Rect, RichText, Sense, Stroke, StrokeKind, Ui, UiBuilder, vec2};
use egui::{WidgetInfo, accesskit::Role};

use super::{Action, GAP, Gallery, rows, variants};
use crate::app::command::Command;
use crate::app::{fonts, lessons};
use crate::panels::toolbar::primary_button;
use crate::panels::{crown, mark};
use crate::run::catalogue::{self, Listed};
use crate::theme::Tokens;
use crate::typography::{Bold, size};

const RADIUS: f32 = 8.0;
const PADDING: f32 = 16.0;
const TOP_HEIGHT: f32 = 200.0;
const LESSONS_HEIGHT: f32 = 84.0;
const CARD_HEIGHT: f32 = 108.0;
/// The least width of a featured card, in points.
const CARD_WIDTH: f32 = 345.0;
const KOREAN: &str = "한국어로";
const RECENT_ROWS: usize = 4;

/// Paints the cards. For a user who has scenarios, the recent runs come before the scenario to begin with.
pub(super) fn ui(gallery: &Gallery, all: &[Listed], has_own: bool, ui: &mut Ui, action: &mut Option<Action>) {
    let columns = (((ui.available_width() + GAP) / (CARD_WIDTH + GAP)) as usize).clamp(1, 3);
    let width = ((ui.available_width() + GAP) / columns as f32 - GAP).floor();
    let next_row = |ui: &mut Ui, height: f32| {
        let (_, row) = ui.allocate_space(vec2(ui.available_width(), height + GAP - ui.spacing().item_spacing.y));
        row.with_max_y(row.top() + height)
    };
    let has_lessons = catalogue::find(all, lessons::SCENARIO).is_some();
    if has_lessons {
        let row = next_row(ui, LESSONS_HEIGHT);
        show_lessons(gallery, row, ui, action);
    }
    let top = next_row(ui, TOP_HEIGHT);
    let (first, recent) = match columns {
        3 if has_own => (top.with_min_x(top.left() + width + GAP), top.with_max_x(top.left() + width)),
        3 => (top.with_max_x(top.left() + 2.0 * width + GAP), top.with_min_x(top.left() + 2.0 * (width + GAP))),
        _ if has_own => (next_row(ui, TOP_HEIGHT), top),
        _ => (top, next_row(ui, TOP_HEIGHT)),
    };
    match catalogue::find(all, catalogue::FIRST).or(all.first()) {
        Some(scenario) => show_first(gallery, scenario, first, ui, action),
        None => show_missing_program(gallery, first, ui, action),
    }
    show_recent(gallery, recent, ui, action);
    for scenarios in catalogue::featured(all).chunks(columns) {
        let row = next_row(ui, CARD_HEIGHT);
        for (column, scenario) in scenarios.iter().enumerate() {
            let corner = row.min + vec2(column as f32 * (width + GAP), 0.0);
            show_card(gallery, scenario, Rect::from_min_size(corner, vec2(width, CARD_HEIGHT)), ui, action);
        }
    }
}

/// Paints a card's background, and returns a `Ui` for its content.
fn card(ui: &mut Ui, rect: Rect, fill: egui::Color32, outline: egui::Color32) -> Ui {
    ui.painter().rect(rect, RADIUS, fill, Stroke::new(1.0, outline), StrokeKind::Inside);
    ui.new_child(UiBuilder::new().max_rect(rect.shrink2(vec2(PADDING, 12.0))).layout(Layout::top_down(Align::Min)))
}

/// Makes an area run the scenario when it is clicked. Returns whether the area is hovered or has the focus.
pub(super) fn run_on_click(ui: &Ui, rect: Rect, (name, intent): &Listed, action: &mut Option<Action>) -> bool {
    let response = mark(ui, rect, name, &format!("Run {}: {intent}", catalogue::short_name(name)));
    if response.clicked() {
        *action = Some(Action::Run(name.clone(), None));
    }
    let response = response.on_hover_cursor(egui::CursorIcon::PointingHand);
    response.hovered() || response.has_focus()
}

fn show_lessons(gallery: &Gallery, rect: Rect, ui: &mut Ui, action: &mut Option<Action>) {
    let tokens = gallery.tokens;
    let mut ui = card(ui, rect, tokens.panel, tokens.link);
    ui.with_layout(Layout::right_to_left(Align::Center), |ui| {
        ui.spacing_mut().button_padding = vec2(12.0, 8.0);
        let korean = if fonts::readable(ui.ctx(), KOREAN).1 { "In Korean" } else { KOREAN };
        for (button, language) in
            [(egui::Button::new(korean), "ko"), (primary_button("Begin the lessons", tokens), "en")]
        {
            if ui.add(button).clicked() {
                *action = Some(Action::Learn(language));
            }
        }
        ui.with_layout(Layout::top_down(Align::Min), |ui| {
            ui.add_space(4.0);
            ui.add(
                egui::Label::new(RichText::new("New to messaging? Five short lessons").size(size::TITLE).bold())
                    .truncate(),
            );
            let titles =
                lessons::LESSONS.iter().zip(1..).map(|(lesson, number)| format!("{number}  {}", lesson.title.0));
            let titles = RichText::new(Vec::from_iter(titles).join("      ")).size(size::LARGE).color(tokens.muted);
            ui.add(egui::Label::new(titles).truncate());
        });
    });
}

fn show_first(gallery: &Gallery, scenario: &Listed, rect: Rect, ui: &mut Ui, action: &mut Option<Action>) {
    let tokens = gallery.tokens;
    let is_active = run_on_click(ui, rect, scenario, action);
    let mut ui = card(ui, rect, if is_active { tokens.raised } else { tokens.panel }, tokens.link);
    let name = catalogue::short_name(&scenario.0);
    if name == catalogue::FIRST && rect.width() > 600.0 {
        paint_failover(ui.painter(), Pos2::new(rect.right() - 165.0, rect.center().y), tokens);
        ui.set_max_width(rect.width() - 350.0);
    }
    ui.add_space(4.0);
    ui.label(RichText::new("Start here if you know Kafka").color(tokens.link));
    ui.label(RichText::new(name).size(size::DISPLAY).bold());
    ui.label(RichText::new(&scenario.1).size(size::LARGE).line_height(Some(19.0)));
    let button = Rect::from_min_size(rect.left_bottom() + vec2(PADDING, -PADDING - 32.0), vec2(140.0, 32.0));
    let (painter, on_button) = (ui.painter(), Tokens::on(tokens.link));
    painter.rect_filled(button, 6.0, tokens.link);
    let corners = [vec2(16.0, -6.0), vec2(26.0, 0.0), vec2(16.0, 6.0)].map(|offset| button.left_center() + offset);
    painter.add(egui::Shape::convex_polygon(corners.into(), on_button, Stroke::NONE));
    let text_start = button.left_center() + vec2(36.0, 0.0);
    painter.text(text_start, Align2::LEFT_CENTER, "Run and watch", FontId::proportional(size::LARGE), on_button);
}

/// Paints a sketch of the first failover of `mail`: broker-2 is down, and the records pass through broker-3.
fn paint_failover(painter: &egui::Painter, centre: Pos2, tokens: &Tokens) {
    let font = FontId::proportional(size::BODY);
    let ends = [centre - vec2(118.0, 0.0), centre + vec2(118.0, 0.0)];
    for id in 1..=3 {
        let broker = Rect::from_center_size(centre + vec2(0.0, (id - 2) as f32 * 52.0), vec2(104.0, 36.0));
        let (is_down, is_leader) = (id == 2, id == 3);
        let colour = if is_down { tokens.absent } else { tokens.broker(id) };
        for (end, edge) in ends.into_iter().zip([broker.left_center(), broker.right_center()]) {
            let middle = (end.x + edge.x) / 2.0;
            let points = [end, Pos2::new(middle, end.y), Pos2::new(middle, edge.y), edge];
            let stroke = if is_leader { Stroke::new(3.0, colour) } else { Stroke::new(1.0, tokens.line) };
            painter.add(egui::epaint::CubicBezierShape::from_points_stroke(points, false, Default::default(), stroke));
        }
        let fill = if is_down { tokens.ground } else { tokens.tinted_bar(colour).0 };
        painter.rect(broker, 6.0, fill, Stroke::new(1.5, colour), StrokeKind::Inside);
        let (text_start, text_colour) = (broker.left_center() + vec2(12.0, 0.0), [tokens.text, tokens.muted]);
        let name = format!("broker-{id}");
        painter.text(text_start, Align2::LEFT_CENTER, name, font.clone(), text_colour[usize::from(is_down)]);
        let sign = broker.right_center() - vec2(20.0, 0.0);
        if is_leader {
            crown(painter, sign, 16.0, true, tokens.text);
        } else if is_down {
            for arm in [vec2(5.0, 5.0), vec2(5.0, -5.0)] {
                painter.line_segment([sign - arm, sign + arm], Stroke::new(2.0, tokens.fault));
            }
        }
    }
    for (end, name) in ends.into_iter().zip(["orders", "mail"]) {
        painter.circle(end, 10.0, tokens.raised, Stroke::new(1.5, tokens.muted));
        painter.text(end - vec2(0.0, 14.0), Align2::CENTER_BOTTOM, name, font.clone(), tokens.muted);
    }
}

fn show_missing_program(gallery: &Gallery, rect: Rect, ui: &mut Ui, action: &mut Option<Action>) {
    let mut ui = card(ui, rect, gallery.tokens.panel, gallery.tokens.waiting);
    ui.spacing_mut().item_spacing.y = 8.0;
    ui.spacing_mut().button_padding = vec2(10.0, 5.0);
    let headline = match gallery.scenarios.start_error() {
        Some(error) if error.kind() == std::io::ErrorKind::NotFound => "The program odradek was not found".to_owned(),
        Some(error) => format!("The program odradek cannot start: {error}"),
        None => "The program odradek lists no scenarios".to_owned(),
    };
    ui.label(RichText::new(headline).size(size::TITLE).bold());
    ui.label("The program runs the scenarios. Put it beside odradek-visualizer or on the PATH.");
    ui.label("This command installs it from a clone of the repository; docs/start/install.md has other ways:");
    ui.add(egui::Label::new(RichText::new("cargo install --locked --path crates/cli").monospace()).selectable(true));
    ui.horizontal(|ui| {
        if ui.button("Open the bundled example").clicked() {
            *action = Some(Action::Command(Command::OpenExample));
        }
        if ui.button("Look again").clicked() {
            *action = Some(Action::Retry);
        }
    });
}

fn show_recent(gallery: &Gallery, rect: Rect, ui: &mut Ui, action: &mut Option<Action>) {
    let tokens = gallery.tokens;
    let mut ui = card(ui, rect, tokens.panel, tokens.line);
    ui.label(RichText::new("Recent runs").size(size::LARGE));
    if gallery.recent.is_empty() {
        let hint = "Runs that you start or open appear here. You can also drop a trace on this window.";
        ui.weak(RichText::new(hint).size(size::BODY).line_height(Some(17.5)));
        let has_program = gallery.scenarios.all().is_some_and(|all| !all.is_empty());
        if has_program && ui.link(RichText::new("Open the bundled example").color(tokens.link)).clicked() {
            *action = Some(Action::Command(Command::OpenExample));
        }
    }
    ui.spacing_mut().item_spacing.y = 0.0;
    for entry in gallery.recent.iter().take(RECENT_ROWS) {
        let path = entry.path.display().to_string();
        let file = entry.path.file_name().unwrap_or_default().to_string_lossy();
        let run = entry.names.join(", ");
        let (name, verdict): (&str, &str) = if run.is_empty() { (&file, &path) } else { (&run, &entry.result) };
        let (row, response) = ui.allocate_exact_size(vec2(ui.available_width(), 38.0), Sense::click());
        response.widget_info(|| WidgetInfo::labeled(Role::Button, true, format!("Open {name}: {verdict}")));
        if response.hovered() || response.has_focus() {
            ui.painter().rect_filled(row.expand2(vec2(6.0, 0.0)), 4.0, tokens.raised);
        }
        rows::paint_line(&ui, row.left_top() + vec2(0.0, 11.0), row.width(), name, 13.0, tokens.link);
        rows::paint_line(&ui, row.left_top() + vec2(0.0, 27.0), row.width(), verdict, 11.5, tokens.muted);
        if response.on_hover_text(format!("{verdict}\n{path}")).clicked() {
            *action = Some(Action::Command(Command::Open(entry.path.clone())));
        }
    }
}

fn show_card(gallery: &Gallery, scenario: &Listed, rect: Rect, ui: &mut Ui, action: &mut Option<Action>) {
    let tokens = gallery.tokens;
    let is_active = run_on_click(ui, rect, scenario, action);
    let (fill, outline) = if is_active { (tokens.raised, tokens.link) } else { (tokens.panel, tokens.line) };
    let mut ui = card(ui, rect, fill, outline);
    let title = Rect::from_min_size(ui.max_rect().min, vec2(ui.available_width(), 20.0));
    variants::choice(gallery, &scenario.0, title, &mut ui, action);
    ui.label(RichText::new(catalogue::short_name(&scenario.0)).size(size::LARGE));
    ui.add_space(2.0);
    ui.label(RichText::new(&scenario.1).size(size::BODY).line_height(Some(17.5)).color(tokens.muted));
}

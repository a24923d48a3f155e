//! Paints the bars around the panels, and the notices that float above them.

use egui::{Align, Align2, Layout, RichText, Ui, WidgetInfo, accesskit::Role, vec2};
use figures::story::Kind;

use crate::app::command::Command;
use crate::app::fonts;
use crate::app::layouts::Pane;
use crate::app::narrative::Line;
use crate::app::story::Story;
use crate::panels::story::short_time;
use crate::panels::toolbar::{self, language_name, primary_button};
use crate::panels::{Scene, whole_words};
use crate::theme::Tokens;
use crate::typography::{Bold, prose, size};

/// The height of a row of the headline, and of the caption.
const ROW_HEIGHT: f32 = 20.0;
const MAX_NOTICE_WIDTH: f32 = 720.0;

/// Paints the toolbar.
pub fn bar(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    toolbar::ui(scene, ui, commands);
}

/// Paints the headline: the run's name and result, and for a violation the fault that caused it.
pub fn story(scene: &Scene, story: &Story, ui: &mut Ui, commands: &mut Vec<Command>) {
    ui.spacing_mut().interact_size.y = ROW_HEIGHT;
    ui.with_layout(Layout::right_to_left(Align::TOP), |ui| {
        if story.violation.is_some() {
            let button = ui.add(primary_button("Show me why", scene.tokens));
            if button.on_hover_text("Go to the violation and list the steps that led to it").clicked() {
                commands.push(Command::ShowWhy);
            }
        }
        if scene.view.is_live {
            show_live_badge(scene, ui, commands);
        }
        ui.vertical(|ui| {
            ui.horizontal_wrapped(|ui| {
                ui.spacing_mut().item_spacing.y = 0.0;
                run_name(scene, ui, commands);
                show_result(scene, story, ui, commands);
            });
        });
    });
}

fn show_live_badge(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let is_at_end = scene.view.focus.event + 1 >= scene.model.len();
    let text = RichText::new("\u{25cf} live").color(scene.tokens.link);
    let badge = ui.add(egui::Button::new(text).selected(is_at_end).corner_radius(ROW_HEIGHT / 2.0));
    badge.widget_info(|| WidgetInfo::selected(Role::Button, true, is_at_end, "live"));
    if badge.on_hover_text("The trace is still being written. Click to follow its end (End).").clicked() {
        commands.push(Command::Last);
    }
}

/// Paints the scenario's name, its variant and the seed.
pub(crate) fn run_name(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let header = scene.model.header();
    let commit: String = header.commit.chars().take(9).collect();
    let name = ui.label(RichText::new(&header.scenario).bold().size(size::LARGE));
    name.on_hover_text(format!("written by odradek {} ({commit})", header.version));
    // A trace without a plan was not simulated, so its seed means nothing.
    if !header.plan.is_empty() {
        let variant = scene.model.record().and_then(|record| record.variant.as_ref());
        let variant = variant.map_or(String::new(), |variant| format!("{variant}, "));
        let original = scene.model.original().map(|release| format!(", original {release}")).unwrap_or_default();
        ui.label(RichText::new(format!("{variant}seed {}{original}", header.seed)).color(scene.tokens.muted));
    }
    super::start::variant_menu(ui, commands);
    ui.add_space(6.0);
}

fn show_result(scene: &Scene, story: &Story, ui: &mut Ui, commands: &mut Vec<Command>) {
    if let Some(problem) = scene.model.problem() {
        let warning = RichText::new("\u{26a0} the file is cut off").color(scene.tokens.waiting);
        ui.label(warning).on_hover_text(problem);
    }
    let (glyph, colour) = match story.violation {
        Some(_) => ("\u{26a0} ", scene.tokens.violation_text),
        None if scene.model.outcome().is_some_and(|outcome| outcome.has_trouble()) => {
            ("\u{25b2} ", scene.tokens.waiting)
        }
        None => ("", scene.tokens.text),
    };
    let sentence = match scene.model.failure() {
        // These layouts have the cause and the fix in a panel.
        Some(failure) if scene.view.shows_any(&[Pane::Result, Pane::Explanation]) => format!("{}.", failure.harm),
        _ => story.sentence.clone(),
    };
    ui.label(RichText::new(format!("{glyph}{}", prose(&sentence))).color(colour));
    if let Some((index, fault)) = &story.fault {
        let text = RichText::new(format!("\u{26a1} {fault}")).color(scene.tokens.link);
        let link = ui.add(egui::Button::new(text).frame(false).wrap_mode(egui::TextWrapMode::Extend));
        link.widget_info(|| WidgetInfo::labeled(Role::Link, true, format!("The fault behind it: {fault}")));
        if link.on_hover_text("Go to the fault behind the violation").clicked() {
            commands.push(Command::Event(*index));
        }
    }
}

/// Paints the story's current moment in one row, for the layouts without the story: its notes, or else its lines.
pub fn caption(scene: &Scene, ui: &mut Ui) {
    let story = scene.view.narrative(scene.model);
    let moment = &story.lines[story.moment_at(scene.view.now(scene.model))];
    ui.horizontal(|ui| {
        ui.set_height(ROW_HEIGHT);
        let Some(first) = moment.first() else {
            ui.label(RichText::new("? shows all keys, Ctrl+K every command").color(scene.tokens.muted));
            return;
        };
        ui.label(RichText::new(short_time(first.at)).color(scene.tokens.muted));
        let has = |kind| moment.iter().any(|line| line.kind == kind);
        let kind = [Kind::Violation, Kind::Note].into_iter().find(|kind| has(*kind));
        let is_shown = |line: &&Line| kind.is_none_or(|kind| line.kind == kind);
        let texts: Vec<&str> = moment.iter().filter(is_shown).take(8).map(|line| line.text.as_str()).collect();
        let text = fonts::readable(ui.ctx(), &texts.join("  \u{b7}  ")).0.into_owned();
        let colour = if kind == Some(Kind::Violation) { scene.tokens.violation_text } else { scene.tokens.text };
        let shown = whole_words(ui, &text, &egui::TextStyle::Body.resolve(ui.style()), ui.available_width());
        let label = ui.label(RichText::new(&shown).color(colour));
        if shown != text {
            label.on_hover_text(text);
        }
    });
}

/// Paints a box that floats above the bottom of the window, so that no panel moves when it appears.
pub(crate) fn floating(context: &egui::Context, tokens: &Tokens, contents: impl FnOnce(&mut Ui)) {
    let area = egui::Area::new(egui::Id::unique("notices")).order(egui::Order::Foreground);
    area.anchor(Align2::CENTER_BOTTOM, vec2(0.0, -32.0)).show(context, |ui| {
        egui::Frame::popup(ui.style()).fill(tokens.raised).stroke((1.0, tokens.muted)).inner_margin(10.0).show(
            ui,
            |ui| {
                ui.set_max_width((context.content_rect().width() - 40.0).clamp(40.0, MAX_NOTICE_WIDTH));
                contents(ui);
            },
        );
    });
}

/// Paints the view's status message, and the advice about a missing font.
pub(crate) fn notices(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    if let Some(notice) = &scene.view.notice {
        ui.label(fonts::readable(ui.ctx(), notice).0);
    }
    if let Some(language) = &scene.view.language_without_font {
        ui.label(format!(
            "No font for {} is installed, so the notes are in English. Install one, such as Debian's fonts-noto-cjk, \
             or name a font file in {}. Then start the app again.",
            language_name(language),
            fonts::VARIABLE
        ));
        if ui.button("Keep English").clicked() {
            commands.push(Command::Language("en".into()));
        }
    }
}

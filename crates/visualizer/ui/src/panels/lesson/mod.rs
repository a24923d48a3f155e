//! Paints a lesson, which takes the whole window: its title, the records, its text, and the way to the next one.

mod records;

use egui::{Align, Button, Layout, Margin, RichText, Ui, vec2};

use crate::app::command::Command;
use crate::app::lessons::{self, LESSONS, Text};
use crate::model::At;
use crate::panels::Scene;
use crate::panels::toolbar::primary_button;
use crate::run::{RunOptions, catalogue};
use crate::typography::{Bold, size};

/// Paints the offer to begin, if the trace has lessons.
pub(crate) fn offer(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    if lessons::times(scene.model).is_none() {
        return;
    }
    egui::Panel::bottom("offer of lessons").frame(bar(scene, ui)).show(ui, |ui| {
        style_buttons(scene, ui);
        if ui.button(Text("Begin the five lessons", "다섯 레슨 시작하기").get(&scene.view.language)).clicked() {
            commands.push(Command::Lesson(Some(0)));
        }
    });
}

/// Paints the lesson with the index `number`. Once its experiment has been run, that run is shown in place of the first.
pub(crate) fn ui(scene: &Scene, number: usize, experiment: Option<&Scene>, ui: &mut Ui, commands: &mut Vec<Command>) {
    let lesson = &LESSONS[number];
    let language = scene.view.language.as_str();
    egui::Panel::top("lesson's title").frame(bar(scene, ui)).show(ui, |ui| {
        style_buttons(scene, ui);
        ui.horizontal(|ui| show_title(scene, number, ui, commands));
    });
    egui::Panel::bottom("lesson's buttons").frame(bar(scene, ui)).show(ui, |ui| {
        style_buttons(scene, ui);
        let layout = Layout::right_to_left(Align::Center).with_main_wrap(true);
        ui.allocate_ui_with_layout(vec2(ui.available_width(), ui.spacing().interact_size.y), layout, |ui| {
            ui.style_mut().wrap_mode = Some(egui::TextWrapMode::Extend);
            show_buttons(scene, number, experiment.is_some(), ui, commands);
        });
    });
    let mut text = match experiment {
        Some(run) => {
            let lost = run.model.record().map_or(0, |record| record.records.lost);
            lesson.observation.get(language).replace("{lost}", &lost.to_string())
        }
        None => scene.model.note(number as u32, language).unwrap_or_default().to_owned(),
    };
    if language == "ko" {
        text += &format!("\n({})", lesson.korean_terms);
    }
    egui::CentralPanel::default().show(ui, |ui| records::ui(experiment.unwrap_or(scene), lesson.part, &text, ui));
}

/// Whether the window is as narrow as a phone's.
fn is_narrow(ui: &Ui) -> bool {
    ui.ctx().content_rect().width() < 640.0
}

fn bar(scene: &Scene, ui: &Ui) -> egui::Frame {
    let margin = if is_narrow(ui) { Margin::same(8) } else { Margin::symmetric(24, 10) };
    egui::Frame::NONE.fill(scene.tokens.raised).inner_margin(margin)
}

fn style_buttons(scene: &Scene, ui: &mut Ui) {
    ui.style_mut().text_styles.insert(egui::TextStyle::Button, egui::FontId::proportional(size::LARGE));
    ui.spacing_mut().button_padding = vec2(if is_narrow(ui) { 8.0 } else { 14.0 }, 6.0);
    ui.spacing_mut().interact_size.y = 30.0;
    ui.spacing_mut().item_spacing.x = 10.0;
    let button = &mut ui.visuals_mut().widgets.inactive;
    button.weak_bg_fill = scene.tokens.panel;
    button.bg_stroke = egui::Stroke::new(1.0, scene.tokens.line);
}

fn show_title(scene: &Scene, number: usize, ui: &mut Ui, commands: &mut Vec<Command>) {
    let language = scene.view.language.as_str();
    let word = if is_narrow(ui) { "" } else { Text("Lesson ", "레슨 ").get(language) };
    let count = format!("{word}{} / {}", number + 1, LESSONS.len());
    ui.label(RichText::new(count).size(size::LARGE).color(scene.tokens.muted));
    ui.label(RichText::new(LESSONS[number].title.get(language)).size(size::TITLE).bold());
    ui.with_layout(Layout::right_to_left(Align::Center), |ui| {
        let leave =
            if is_narrow(ui) { Text("Leave", "끝내기") } else { Text("Leave the lessons", "레슨 끝내기") };
        if ui.button(leave.get(language)).clicked() {
            commands.push(Command::Lesson(None));
        }
        let other_language = Text("ko", "en").get(language);
        if ui.button(Text("한국어", "English").get(language)).clicked() {
            commands.push(Command::Language(other_language.to_owned()));
        }
    });
}

/// Adds the buttons from the right.
fn show_buttons(scene: &Scene, number: usize, is_experiment: bool, ui: &mut Ui, commands: &mut Vec<Command>) {
    let language = scene.view.language.as_str();
    let is_last = number + 1 == LESSONS.len();
    let next =
        if is_last { Text("Watch a whole cluster", "클러스터 전체 보기") } else { Text("Next", "다음") };
    let next = ui.add(primary_button(next.get(language), scene.tokens).min_size(vec2(96.0, 0.0)));
    // The second click of a double click would skip a lesson.
    if next.clicked() && !next.double_clicked() {
        commands.extend(if is_last { watch_mail(scene) } else { Some(Command::Lesson(Some(number + 1))) });
    }
    if ui.add_enabled(!is_experiment, Button::new(LESSONS[number].invitation.get(language))).clicked() {
        // The experiment begins where the lesson pauses.
        commands.extend(lessons::time_of(scene.view, scene.model).map(|time| Command::GoTo(At::Time(time))));
        commands.push(if scene.view.is_on_desktop {
            Command::TryLesson
        } else {
            Command::OpenBeside(lessons::recording_of(number).into())
        });
    }
    // Once the lesson has paused by itself, there is nothing more to play.
    let play = if scene.view.playing { Text("Pause", "멈추기") } else { Text("Play", "계속") };
    let can_play = scene.view.playing || scene.view.pause_at.is_some();
    if ui.add_enabled(can_play, Button::new(play.get(language)).min_size(vec2(72.0, 0.0))).clicked() {
        commands.push(Command::Play);
    }
    if ui.button(Text("Again", "다시 보기").get(language)).clicked() {
        commands.push(Command::Lesson(Some(number)));
    }
    if ui.add_enabled(number > 0, Button::new(Text("Back", "이전").get(language))).clicked() {
        commands.push(Command::Lesson(number.checked_sub(1)));
    }
}

fn watch_mail(scene: &Scene) -> Option<Command> {
    if !scene.view.is_on_desktop {
        return Some(Command::Open(catalogue::FIRST.into()));
    }
    let mail = RunOptions { scenario: catalogue::FIRST.to_owned(), ..RunOptions::default() };
    mail.job().ok().map(|job| Command::Run(Box::new(job)))
}

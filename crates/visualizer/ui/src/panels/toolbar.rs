//! Paints the toolbar. It is one row at every width: each item has a fixed width, and the least needed ones are left out
//! if they do not fit. The menu "More" and the keys still offer those.

use egui::containers::menu::MenuButton;
use egui::{Button, Rect, Response, RichText, Ui, UiBuilder, WidgetInfo, accesskit::Role, vec2};

use crate::app::command::{Command, Stride};
use crate::app::layouts::Preset;
use crate::layout::{format_time, grouped};
use crate::model::{Direction, Jump};
use crate::panels::Scene;
use crate::theme::{Theme, Tokens};

const HEIGHT: f32 = 24.0;
/// The space between two items of a group.
const ITEM_GAP: f32 = 4.0;
/// The additional space between two groups.
const GROUP_GAP: f32 = 14.0;
/// The speeds in the menu.
const SPEEDS: [f64; 7] = [0.1, 0.25, 0.5, 1.0, 2.0, 4.0, 10.0];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Item {
    Scenarios,
    Open,
    Run,
    First,
    StepBack,
    Play,
    StepForward,
    Last,
    Speed,
    Clock,
    GoTo,
    Follow,
    Position,
    Back,
    Search,
    Edit,
    Compare,
    Layout(Preset),
    Language,
    More,
    Help,
}

/// An item, its width, and its rank: items of rank 0 are left out last.
type Slot = (Item, f32, u8);

/// The groups from left to right.
const GROUPS: [&[Slot]; 6] = [
    &[(Item::Scenarios, 76.0, 2), (Item::Open, 58.0, 6), (Item::Run, 50.0, 7)],
    &[
        (Item::First, 28.0, 4),
        (Item::StepBack, 28.0, 6),
        (Item::Play, 76.0, 0),
        (Item::StepForward, 28.0, 6),
        (Item::Last, 28.0, 4),
    ],
    &[
        (Item::Clock, 88.0, 0),
        (Item::Speed, 88.0, 3),
        (Item::GoTo, 60.0, 5),
        (Item::Back, 28.0, 1),
        (Item::Search, 42.0, 1),
        (Item::Follow, 56.0, 7),
        (Item::Position, 180.0, 8),
    ],
    &[(Item::Edit, 44.0, 3), (Item::Compare, 78.0, 7)],
    &[
        (Item::Layout(Preset::Journey), 64.0, 2),
        (Item::Layout(Preset::Watch), 56.0, 2),
        (Item::Layout(Preset::Health), 56.0, 3),
        (Item::Layout(Preset::Topics), 72.0, 5),
        (Item::Layout(Preset::Output), 58.0, 5),
        (Item::Layout(Preset::Triage), 82.0, 2),
    ],
    &[(Item::Language, 46.0, 7), (Item::More, 58.0, 0), (Item::Help, 28.0, 3)],
];
/// The index of the first group that is aligned to the right.
const FIRST_RIGHT_GROUP: usize = 3;

/// The left edge and the width of each item that fits into `width`.
fn arrange(width: f32, is_offered: impl Fn(Item) -> bool) -> Vec<(Item, f32, f32)> {
    let place = |max_rank: u8, spare: f32| {
        let (mut placed, mut x) = (Vec::new(), 0.0);
        for (number, group) in GROUPS.iter().enumerate() {
            x += if number == FIRST_RIGHT_GROUP { spare } else { 0.0 };
            let is_shown = |(item, _, rank): &&Slot| *rank <= max_rank && is_offered(*item);
            for (index, (item, width, _)) in group.iter().filter(is_shown).enumerate() {
                x += if index == 0 && !placed.is_empty() { GROUP_GAP } else { 0.0 };
                placed.push((*item, x, *width));
                x += width + ITEM_GAP;
            }
        }
        (placed, x - ITEM_GAP)
    };
    let ranks = GROUPS.iter().flat_map(|group| group.iter().map(|(_, _, rank)| *rank));
    let max_rank = ranks.filter(|rank| place(*rank, 0.0).1 <= width).max().unwrap_or(0);
    place(max_rank, (width - place(max_rank, 0.0).1).max(0.0)).0
}

/// Paints the toolbar.
pub fn ui(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let (_, row) = ui.allocate_space(vec2(ui.available_width(), HEIGHT));
    let presets = Vec::from_iter(Preset::all_for(scene.model));
    let has_languages = scene.model.languages().len() > 1;
    let is_offered = |item| match item {
        Item::Scenarios | Item::Open | Item::Run | Item::Edit | Item::Compare => scene.view.is_on_desktop,
        Item::Layout(preset) => presets.contains(&preset),
        Item::Language => has_languages,
        Item::Follow | Item::Position => scene.view.preset.is_for_events(),
        _ => true,
    };
    for (item, x, width) in arrange(row.width(), is_offered) {
        let rect = Rect::from_min_size(row.min + vec2(x, 0.0), vec2(width, HEIGHT));
        let layout = egui::Layout::centered_and_justified(egui::Direction::LeftToRight);
        let mut ui = ui.new_child(UiBuilder::new().max_rect(rect).layout(layout));
        ui.style_mut().wrap_mode = Some(egui::TextWrapMode::Extend);
        ui.spacing_mut().button_padding.x = 2.0;
        show_item(scene, &mut ui, item, commands);
    }
}

fn show_item(scene: &Scene, ui: &mut Ui, item: Item, commands: &mut Vec<Command>) {
    let (view, model) = (scene.view, scene.model);
    let preset = view.preset.or_default_for(model);
    let step = |direction| Command::Step(Stride::Events(1), direction);
    let plain = |text: &'static str| (Button::new(text), text.to_owned());
    let icon = |glyph: &'static str, label: &str| (Button::new(glyph), label.to_owned());
    let ((button, label), tip, command) = match item {
        Item::Scenarios => (plain("Scenarios"), "Choose a scenario to watch", Command::Gallery),
        Item::Open => (plain("Open\u{2026}"), "Open a trace (Ctrl+O), or drop a file on the window", Command::AskFile),
        Item::Run => (plain("Run\u{2026}"), "Run a scenario, or sweep to the first failure (Ctrl+R)", Command::AskRun),
        Item::First => (icon("\u{23ee}", "First event"), "First event (Home)", Command::First),
        Item::StepBack => (icon("\u{23ea}", "Back one event"), "Back one event (Left)", step(Direction::Backward)),
        Item::Play => {
            let (glyph, label) = if view.playing { ("\u{23f8}", "Pause") } else { ("\u{25b6}", "Play") };
            let button = primary_button(&format!("{glyph} {label}"), scene.tokens);
            ((button, label.to_owned()), "Play or pause (Space)", Command::Play)
        }
        Item::StepForward => {
            (icon("\u{23e9}", "Forward one event"), "Forward one event (Right)", step(Direction::Forward))
        }
        Item::Last => (icon("\u{23ed}", "Last event"), "Last event (End)", Command::Last),
        Item::Clock => {
            let time = format_time(view.now(model));
            let button = Button::new(RichText::new(&time).monospace());
            ((button, format!("Time {time}")), "Go to a time (T)", Command::AskTime)
        }
        Item::Back => {
            (icon("\u{2190}", "Go back"), "Back to the moment and the selection before (Alt+Left)", Command::Back)
        }
        Item::Search => (plain("Find"), "Find by key, value or id (Ctrl+F)", Command::FindRecord(String::new())),
        Item::Follow => {
            let button = (Button::new("Follow").selected(view.follows), "Follow the event".to_owned());
            (button, "The selection follows each event (E)", Command::Follow)
        }
        Item::Position => {
            let count = model.len() as u64;
            let text = format!("event {} of {}", grouped(count.min(view.focus.event as u64 + 1)), grouped(count));
            ui.label(RichText::new(text).color(scene.tokens.muted));
            return;
        }
        Item::Edit => (plain("Edit"), "Change faults and settings, run again, and save a test (K)", Command::Edit),
        Item::Compare => (plain("Compare\u{2026}"), "Open a second trace beside this one (B)", Command::AskBeside),
        Item::Layout(layout) => {
            let tip = match layout {
                Preset::Watch => "The map and the story (1)",
                Preset::Topics => "The records, and how far their readers are (6)",
                Preset::Output => "The lines that the programs have printed (4)",
                Preset::Journey => "The steps of a message that violates a flow (5)",
                Preset::Health => "Everything at once, and charts (7)",
                _ => "The result and its cause (2)",
            };
            let button = Button::new(layout.name_for(model)).selected(layout == preset);
            ((button, layout.name_for(model).to_owned()), tip, Command::Layout(layout))
        }
        Item::Help => (icon("?", "Help"), "Keys, legend and tour (?)", Command::Help),
        Item::Speed => return menu(ui, &speed_text(scene), "Speed", |ui| show_speeds(scene, ui, commands)),
        Item::GoTo => return menu(ui, "Go to", "Go to", |ui| show_jumps(scene, ui, commands)),
        Item::Language => {
            return menu(ui, &view.language, "Language of notes", |ui| show_languages(scene, ui, commands));
        }
        Item::More => return menu(ui, "More", "More", |ui| show_more(scene, ui, commands)),
    };
    if labelled(ui.add(button), &label).on_hover_text(tip).clicked() {
        commands.push(command);
    }
}

/// A filled button, for the action that most users want next.
pub(super) fn primary_button(text: &str, tokens: &Tokens) -> Button<'static> {
    Button::new(RichText::new(text).color(Tokens::on(tokens.link))).fill(tokens.link)
}

fn labelled(response: Response, label: &str) -> Response {
    response.widget_info(|| WidgetInfo::labeled(Role::Button, true, label));
    response
}

fn menu(ui: &mut Ui, text: &str, label: &str, contents: impl FnOnce(&mut Ui)) {
    labelled(MenuButton::new(format!("{text} \u{25be}")).ui(ui, contents).0, label);
}

/// Adds a row of a menu, with its key at the right.
fn entry(ui: &mut Ui, text: &str, key: &str, is_selected: bool) -> bool {
    labelled(ui.add(Button::selectable(is_selected, text).shortcut_text(key)), text).clicked()
}

fn speed_text(scene: &Scene) -> String {
    let speed = scene.view.speed;
    let rounded = if speed >= 10.0 { speed.round() } else { (speed * 100.0).round() / 100.0 };
    match scene.view.is_paced {
        true if rounded == 1.0 => "Auto speed".to_owned(),
        true => format!("Auto {rounded}\u{d7}"),
        false => format!("{rounded}\u{d7}"),
    }
}

fn show_speeds(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    if ui.checkbox(&mut { scene.view.is_paced }, "Auto: slow down around faults and elections").clicked() {
        commands.push(Command::Pace);
    }
    ui.separator();
    for speed in SPEEDS {
        let remark = if speed == 1.0 && !scene.view.is_paced { "real time" } else { "" };
        if entry(ui, &format!("{speed}\u{d7}"), remark, speed == scene.view.speed) {
            commands.push(Command::Speed(speed));
        }
    }
}

fn show_jumps(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    for (name, key, jump) in [
        ("fault", "X", Jump::Fault),
        (scene.model.terms().leader_change, "L", Jump::LeaderChange),
        ("violation", "V", Jump::Violation),
    ] {
        for (word, shift, direction) in [("Next", "", Direction::Forward), ("Previous", "Shift+", Direction::Backward)]
        {
            if entry(ui, &format!("{word} {name}"), &format!("{shift}{key}"), false) {
                commands.push(Command::Jump(jump, direction));
            }
        }
    }
}

fn show_languages(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    for language in scene.model.languages() {
        if entry(ui, &format!("Notes in {}", language_name(&language)), "", scene.view.language == language) {
            commands.push(Command::Language(language));
        }
    }
}

/// The English name of a language, or else its code.
pub(super) fn language_name(code: &str) -> &str {
    match code {
        "en" => "English",
        "ja" => "Japanese",
        "ko" => "Korean",
        "zh" => "Chinese",
        code => code,
    }
}

fn show_more(scene: &Scene, ui: &mut Ui, commands: &mut Vec<Command>) {
    let theme = if scene.view.theme == Theme::Dark { "Light theme" } else { "Dark theme" };
    for (text, key, command) in [
        ("Choose a scenario", "", Command::Gallery),
        ("Open a trace\u{2026}", "Ctrl+O", Command::AskFile),
        ("Run a scenario\u{2026}", "Ctrl+R", Command::AskRun),
        ("Edit the faults and settings", "K", Command::Edit),
        ("Save as test\u{2026}", "", Command::AskSave),
        ("Compare with another trace\u{2026}", "B", Command::AskBeside),
        (theme, "", Command::Theme),
        ("All commands\u{2026}", "Ctrl+K", Command::Palette),
        ("Keys and legend", "?", Command::Help),
        ("Start the tour", "", Command::TourNext),
    ] {
        if scene.view.offers(&command) && entry(ui, text, key, false) {
            commands.push(command);
        }
    }
    ui.separator();
    let current = scene.view.preset.or_default_for(scene.model);
    for preset in Preset::all_for(scene.model) {
        let text = format!("Layout {}", preset.name_for(scene.model));
        if entry(ui, &text, &preset.key().to_string(), preset == current) {
            commands.push(Command::Layout(preset));
        }
    }
    if scene.model.languages().len() > 1 {
        ui.separator();
        show_languages(scene, ui, commands);
    }
}

//! The key map, and its table for the help.

use egui::{Key, Modifiers};

use crate::app::command::{Command, Stride};
use crate::app::layouts::Preset;
use crate::app::view::ViewState;
use crate::model::{Direction, Jump};

/// Keys and what they do, as the help shows them.
pub const TABLE: &[(&str, &str)] = &[
    ("Space", "play, pause"),
    ("Left, Right", "previous, next event that the filter shows; with Shift 100 at once"),
    ("Home, End", "first, last event"),
    (", .", "previous, next event of the same node"),
    ("< >", "previous, next event of the same partition"),
    ("V  L  X", "next violation, leader change, fault; with Shift the one before"),
    ("Alt+Left, Alt+Right", "back to the focus before, and forward again"),
    ("A  D", "move the timeline"),
    ("W  S", "zoom the timeline in and out"),
    ("[  ]", "select time from the focus on, up to the focus; or drag with Shift"),
    ("Z", "the timeline shows the selected time"),
    ("F", "bring the focus to the middle; FF shows the whole run"),
    ("R", "timeline by time or by rank of events"),
    ("C", "dim all that did not lead to the focus"),
    ("/  n  N", "search; next, previous match"),
    ("Ctrl+F", "find a record by key, value, offset or id, and see its journey"),
    ("T", "go to a time"),
    ("+  -", "faster, slower"),
    ("U", "automatic speed on, off"),
    ("E", "node and partition follow each event, or stay"),
    ("M", "write a note at the event in focus"),
    ("Y", "copy the command that opens this moment"),
    ("P", "pin the partition's lanes to the top"),
    ("H", "hide the lanes of the focused node, show them again"),
    ("G", "show or hide truncated records"),
    ("B", "open a second trace beside this one"),
    ("1  to  8", "layout Watch, Investigate, Log, Output, Journey, Topics, Health, Events"),
    ("Ctrl + - 0", "everything larger, smaller, at 100 %"),
    ("Ctrl+K", "command palette"),
    ("Ctrl+O", "open a trace"),
    ("Ctrl+R", "run a scenario, or sweep to the first failure"),
    ("K", "edit the faults and settings, run again, save a test"),
    ("J", "find out from when on the failure was likely"),
    ("?", "these keys and the legend"),
    ("Esc", "close what lies on top, clear the selected time, clear the search"),
];

/// The keys of [`TABLE`] that a browser lacks.
pub(crate) const DESKTOP_KEYS: [&str; 7] = ["M", "Y", "B", "Ctrl+O", "Ctrl+R", "K", "J"];

/// The interval within which a second press of F shows the whole run, in seconds.
const DOUBLE_PRESS_SECONDS: f64 = 0.4;

/// Returns the commands for the keys pressed in this frame.
pub fn commands(context: &egui::Context, view: &ViewState) -> Vec<Command> {
    let mut commands = Vec::new();
    context.input_mut(|input| {
        if input.consume_key(Modifiers::COMMAND, Key::K) {
            commands.push(Command::Palette);
        }
        if input.consume_key(Modifiers::COMMAND, Key::O) {
            commands.push(Command::AskFile);
        }
        if input.consume_key(Modifiers::COMMAND, Key::F) {
            commands.push(Command::FindRecord(String::new()));
        }
        if input.consume_key(Modifiers::COMMAND, Key::R) {
            commands.push(Command::AskRun);
        }
        for (key, steps) in [(Key::Plus, 1), (Key::Equals, 1), (Key::Minus, -1), (Key::Num0, 0)] {
            if input.consume_key(Modifiers::COMMAND, key) {
                commands.push(Command::Enlarge(steps));
            }
        }
    });
    if context.input(|input| input.key_pressed(Key::Escape)) {
        commands.push(Command::Clear);
    }
    // A focused text field receives the keys without modifiers.
    if context.text_edit_focused() || view.overlays.dialogs.palette.is_some() {
        return commands;
    }
    let is_tour_on_top = view.overlays.tour.is_some() && !view.overlays.dialogs.any();
    if is_tour_on_top && context.input_mut(|input| input.consume_key(Modifiers::NONE, Key::Enter)) {
        commands.push(Command::TourNext);
    }
    let events = context.input(|input| input.events.clone());
    for event in &events {
        match event {
            egui::Event::Key { key, pressed: true, modifiers, .. } => {
                commands.extend(command_for_key(*key, *modifiers, view))
            }
            egui::Event::Text(text) => commands.extend(text.chars().filter_map(command_for_character)),
            _ => {}
        }
    }
    if commands.contains(&Command::Centre) && is_second_press(context) {
        commands.push(Command::Fit);
    }
    commands
}

fn is_second_press(context: &egui::Context) -> bool {
    let now = context.input(|input| input.time);
    let id = egui::Id::unique("last press of F");
    let last = context.data_mut(|data| data.get_temp::<f64>(id));
    context.data_mut(|data| data.insert_temp(id, now));
    last.is_some_and(|last| now - last < DOUBLE_PRESS_SECONDS)
}

fn command_for_key(key: Key, modifiers: Modifiers, view: &ViewState) -> Option<Command> {
    if modifiers.command || modifiers.ctrl {
        return None;
    }
    let direction = if modifiers.shift { Direction::Backward } else { Direction::Forward };
    let step_count = if modifiers.shift { 100 } else { 1 };
    Some(match key {
        Key::ArrowLeft if modifiers.alt => Command::Back,
        Key::ArrowRight if modifiers.alt => Command::Forward,
        _ if modifiers.alt => return None,
        Key::Space => Command::Play,
        Key::ArrowLeft => Command::Step(Stride::Events(step_count), Direction::Backward),
        Key::ArrowRight => Command::Step(Stride::Events(step_count), Direction::Forward),
        Key::Home => Command::First,
        Key::End => Command::Last,
        Key::A => Command::Pan(-0.2),
        Key::D => Command::Pan(0.2),
        Key::W => Command::Zoom(0.7),
        Key::S => Command::Zoom(1.0 / 0.7),
        Key::F => Command::Centre,
        Key::V => Command::Jump(Jump::Violation, direction),
        Key::L => Command::Jump(Jump::LeaderChange, direction),
        Key::X => Command::Jump(Jump::Fault, direction),
        Key::N => Command::Find(direction),
        Key::C => Command::Slice,
        Key::R => Command::Axis,
        Key::T => Command::AskTime,
        Key::E => Command::Follow,
        Key::M => Command::AskNote,
        Key::Y => Command::CopyMoment,
        Key::B => Command::AskBeside,
        Key::K => Command::Edit,
        Key::J => Command::AskLikelihood,
        Key::P => Command::Pin,
        Key::Z => Command::ZoomToRange,
        Key::H => Command::Hide,
        Key::G => Command::Graveyard,
        Key::Num1 => Command::Layout(Preset::Watch),
        Key::Num2 => Command::Layout(Preset::Triage),
        Key::Num3 => Command::Layout(Preset::Log),
        Key::Num4 => Command::Layout(Preset::Output),
        Key::Num5 => Command::Layout(Preset::Journey),
        Key::Num6 => Command::Layout(Preset::Topics),
        Key::Num7 => Command::Layout(Preset::Health),
        Key::Num8 => Command::Layout(Preset::Events),
        Key::U => Command::Pace,
        Key::Plus | Key::Equals => Command::Speed(view.speed * 2.0),
        Key::Minus => Command::Speed(view.speed / 2.0),
        _ => return None,
    })
}

/// Matches punctuation by character, because its keys differ between keyboard layouts.
fn command_for_character(character: char) -> Option<Command> {
    Some(match character {
        ',' => Command::Step(Stride::Node, Direction::Backward),
        '.' => Command::Step(Stride::Node, Direction::Forward),
        '<' => Command::Step(Stride::Partition, Direction::Backward),
        '>' => Command::Step(Stride::Partition, Direction::Forward),
        '[' => Command::RangeFrom,
        ']' => Command::RangeTo,
        '/' => Command::Search,
        '?' => Command::Help,
        _ => return None,
    })
}

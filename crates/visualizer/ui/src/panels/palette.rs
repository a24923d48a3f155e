//! Paints the command palette, which finds commands by name.

use egui::{Key, Modifiers, Vec2, WidgetInfo, accesskit::Role};

use crate::app::command::Command;
use crate::app::layouts::Preset;
use crate::model::{At, Direction, Jump};
use crate::panels::Scene;
use crate::panels::overlays::{dialog, framed, keep_focus};

const MAX_ROWS: usize = 12;

/// A command with its name.
pub(super) type Entry = (String, Command);

/// The names and commands that match the typed text.
fn matching_commands(scene: &Scene, text: &str) -> Vec<Entry> {
    let mut entries: Vec<Entry> = Vec::new();
    if let Ok(at) = text.trim().parse::<At>() {
        entries.push((format!("Go to {at}"), Command::GoTo(at)));
    }
    let forward = Direction::Forward;
    let backward = Direction::Backward;
    let fixed = [
        ("Play or pause", Command::Play),
        ("Automatic speed on or off", Command::Pace),
        ("Show me why: the main violation and its steps", Command::ShowWhy),
        ("Next violation", Command::Jump(Jump::Violation, forward)),
        ("Previous violation", Command::Jump(Jump::Violation, backward)),
        ("Next leader change", Command::Jump(Jump::LeaderChange, forward)),
        ("Previous leader change", Command::Jump(Jump::LeaderChange, backward)),
        ("Next fault", Command::Jump(Jump::Fault, forward)),
        ("Previous fault", Command::Jump(Jump::Fault, backward)),
        ("Next note", Command::Jump(Jump::Note, forward)),
        ("First event", Command::First),
        ("Last event", Command::Last),
        ("Go to a time", Command::AskTime),
        ("Search events", Command::Search),
        ("Find a record by key, value or offset", Command::FindRecord(String::new())),
        ("Show the whole run on the timeline", Command::Fit),
        ("Select the time from here on", Command::RangeFrom),
        ("Select the time up to here", Command::RangeTo),
        ("Select no time", Command::Select(None)),
        ("Show the selected time on the timeline", Command::ZoomToRange),
        ("Timeline by time or by rank", Command::Axis),
        ("Dim all that did not lead to the focus", Command::Slice),
        ("Node and partition follow the event, or stay", Command::Follow),
        ("Pin the focused partition", Command::Pin),
        ("Hide or show the focused node", Command::Hide),
        ("Show all hidden nodes", Command::ShowAll),
        ("Show or hide truncated records", Command::Graveyard),
        ("Light or dark theme", Command::Theme),
        ("Everything larger", Command::Enlarge(1)),
        ("Everything smaller", Command::Enlarge(-1)),
        ("Everything at 100 %", Command::Enlarge(0)),
        ("Reduced motion on or off", Command::ReduceMotion),
        ("Copy the command that opens this moment", Command::CopyMoment),
        ("Write a note at this event", Command::AskNote),
        ("Scenarios: choose one to watch", Command::Gallery),
        ("Open a trace", Command::AskFile),
        ("Run a scenario, or sweep to the first failure", Command::AskRun),
        ("Edit the faults and settings, and run again (fork)", Command::Edit),
        ("Save as test", Command::AskSave),
        ("New scenario", Command::New(scene.model.system())),
        ("Go back", Command::Back),
        ("Find out from when on the failure was likely", Command::AskLikelihood),
        ("Stop the run", Command::StopRun),
        ("Compare with another trace, side by side", Command::AskBeside),
        ("Go to the first difference of both traces", Command::FirstDifference),
        ("Close the second trace", Command::CloseBeside),
        ("Open the bundled example", Command::OpenExample),
        ("Start the tour", Command::TourNext),
        ("Keys and legend", Command::Help),
        ("Reset the panels", Command::ResetLayouts),
    ];
    entries.extend(fixed.map(|(name, command)| (name.to_owned(), command)));
    entries.retain(|(_, command)| scene.view.offers(command));
    entries = entries.into_iter().filter_map(|entry| (scene.panels().palette_entry)(scene.model, entry)).collect();
    entries.extend(
        Preset::all_for(scene.model)
            .map(|preset| (format!("Layout {}", preset.name_for(scene.model)), Command::Layout(preset))),
    );
    let outline = scene.model.outline();
    for (number, item) in outline.violations.iter().enumerate() {
        let at = At::Violation(number + 1);
        entries.push((format!("Violation {}: {}", number + 1, item.oracle), Command::GoTo(at)));
    }
    entries.extend(
        outline
            .faults
            .iter()
            .map(|item| (format!("Fault {}: {} {}", item.fault, item.kind, item.target), Command::Event(item.index))),
    );
    let notes = scene.notes.all(scene.model).into_iter();
    entries.extend(notes.map(|(index, note)| (format!("Your note: {}", note.text), Command::Event(index))));
    let languages = scene.model.languages();
    if languages.len() > 1 {
        let language_entry = |code: String| (format!("Notes in the language {code}"), Command::Language(code));
        entries.extend(languages.into_iter().map(language_entry));
    }
    entries.extend(outline.nodes.iter().map(|item| (format!("Node {}", item.name), Command::Node(item.name))));
    entries.extend(scene.model.queues().all.keys().map(|queue| (format!("Queue {queue}"), Command::Queue(*queue))));
    for topic in &outline.topics {
        for index in &topic.partitions {
            let partition = trace::Partition { topic: topic.name, index: *index };
            entries.push((format!("Partition {partition}"), Command::Partition(partition)));
        }
    }
    let words: Vec<String> = text.split_whitespace().map(str::to_lowercase).collect();
    let typed = text.trim().parse::<At>().ok();
    let is_goto = |command: &Command| typed.is_some_and(|at| *command == Command::GoTo(at));
    entries.retain(|(name, command)| {
        let name = name.to_lowercase();
        is_goto(command) || words.iter().all(|word| name.contains(word))
    });
    if !text.trim().is_empty() {
        let text = text.trim();
        let noun = scene.model.terms().record;
        entries.push((format!("Find a {noun} with \"{text}\""), Command::FindRecord(text.to_owned())));
        entries.push((
            format!("Search events for \"{text}\""),
            Command::Together(vec![Command::Search, Command::Filter(text.to_owned())]),
        ));
    }
    entries
}

/// Paints the palette while it is open.
pub fn ui(scene: &Scene, context: &egui::Context, palette: &mut Option<(String, usize)>, commands: &mut Vec<Command>) {
    let Some((text, selected_row)) = palette else { return };
    let entries = matching_commands(scene, text);
    let (down, up, enter) = context.input_mut(|input| {
        (
            input.consume_key(Modifiers::NONE, Key::ArrowDown),
            input.consume_key(Modifiers::NONE, Key::ArrowUp),
            input.key_pressed(Key::Enter),
        )
    });
    let last = entries.len().saturating_sub(1);
    *selected_row = (*selected_row + usize::from(down)).saturating_sub(usize::from(up)).min(last);
    let mut command_to_run = None;
    dialog(context, "palette").show(context, |ui| {
        framed(ui, 460.0, |ui| {
            let field =
                egui::TextEdit::singleline(text).hint_text("a command, a node, violation:1, 12.5s, event:48211");
            let response = ui.add_sized([ui.available_width(), 22.0], field);
            response.widget_info(|| WidgetInfo::labeled(Role::SearchInput, true, "Command palette"));
            keep_focus(&response);
            if response.changed() {
                *selected_row = 0;
            }
            let from = selected_row.saturating_sub(MAX_ROWS - 1);
            for (i, (name, command)) in entries.iter().enumerate().skip(from).take(MAX_ROWS) {
                let row =
                    egui::Button::selectable(i == *selected_row, name).min_size(Vec2::new(ui.available_width(), 20.0));
                if ui.add(row).clicked() || (enter && i == *selected_row) {
                    command_to_run = Some(command.clone());
                }
            }
        });
    });
    if let Some(command) = command_to_run {
        *palette = None;
        commands.push(command);
    }
}

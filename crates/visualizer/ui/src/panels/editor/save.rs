//! Paints the dialog that shows the change of a scenario's file, saves it, and reports its test.

use egui::{RichText, Ui, WidgetInfo, accesskit::Role};
use similar::ChangeTag;

use crate::app::command::Command;
use crate::app::editor::{Editor, SaveDialog, SaveStage};
use crate::app::fonts;
use crate::panels::overlays::{dialog, framed};
use crate::panels::toolbar::primary_button;
use crate::run::FinishedTest;
use crate::run::draft::save::FileChange;
use crate::theme::Tokens;
use crate::typography::{Bold, prose};

pub(super) fn ui(editor: &mut Editor, tokens: &Tokens, context: &egui::Context, commands: &mut Vec<Command>) {
    let Some(SaveDialog { file, stage }) = &editor.save else { return };
    let (mut typed, mut is_closed) = (file.clone(), context.input(|input| input.key_pressed(egui::Key::Escape)));
    dialog(context, "save").show(context, |ui| {
        framed(ui, 680.0, |ui| {
            ui.label(RichText::new("Save as test").bold());
            match stage {
                SaveStage::Preview(change) => {
                    let field = ui.add(egui::TextEdit::singleline(&mut typed).desired_width(f32::INFINITY));
                    field.widget_info(|| WidgetInfo::labeled(Role::TextInput, true, "File of the test"));
                    match change {
                        Ok(change) => show_change(change, tokens, ui),
                        Err(problem) => _ = ui.colored_label(tokens.violation_text, problem),
                    }
                    if let Some(seed) = editor.draft().untested_seed() {
                        ui.colored_label(
                            tokens.waiting,
                            format!("The test runs seed 1, and this run has seed {seed}."),
                        );
                    }
                }
                SaveStage::Testing(_) => _ = ui.label(format!("{file} is saved. Running its test\u{2026}")),
                SaveStage::Done(test) => show_result(file, test.as_ref(), tokens, ui),
            }
            ui.horizontal(|ui| {
                let SaveStage::Preview(change) = stage else {
                    is_closed |= ui.button("Close").clicked();
                    return;
                };
                if ui.add_enabled(change.is_ok(), primary_button("Save, and store its snapshot", tokens)).clicked() {
                    commands.push(Command::SaveTest);
                }
                is_closed |= ui.button("Cancel").clicked();
            });
        });
    });
    if is_closed {
        editor.save = None;
    } else if typed != *file {
        editor.preview(typed);
    }
}

fn show_change(change: &FileChange, tokens: &Tokens, ui: &mut Ui) {
    let lines = change.lines();
    ui.label(match change.old {
        None => "This file is new:",
        Some(_) if lines.is_empty() => "The file stays as it is.",
        Some(_) => "These lines of the file change:",
    });
    let height = (lines.len() as f32 * 15.0).min(ui.ctx().content_rect().height() - 280.0).max(0.0);
    egui::ScrollArea::both().max_height(height).min_scrolled_height(height).auto_shrink([false, true]).show(ui, |ui| {
        ui.spacing_mut().item_spacing.y = 0.0;
        for line in lines {
            let (text, colour) = match line {
                None => ("  \u{2026}".to_owned(), tokens.muted),
                Some((_, text)) if change.old.is_none() => (text, tokens.text),
                Some((ChangeTag::Equal, text)) => (format!("  {text}"), tokens.muted),
                Some((ChangeTag::Delete, text)) => (format!("- {text}"), tokens.fault),
                Some((ChangeTag::Insert, text)) => (format!("+ {text}"), tokens.link),
            };
            ui.add(
                egui::Label::new(RichText::new(fonts::readable(ui.ctx(), &text).0).monospace().color(colour)).extend(),
            );
        }
    });
}

fn show_result(file: &str, test: Result<&FinishedTest, &String>, tokens: &Tokens, ui: &mut Ui) {
    match test {
        Ok(test) if test.has_passed() => {
            let snapshot = test.snapshot.as_ref().map(|snapshot| format!(", with the snapshot {snapshot}"));
            ui.label(format!("{file} is saved{}. The test passes:", snapshot.unwrap_or_default()));
            ui.weak(&test.reason);
        }
        Ok(test) => {
            ui.label(format!("{file} is saved. The test does not pass, so no snapshot was stored:"));
            ui.colored_label(tokens.violation_text, fonts::readable(ui.ctx(), &prose(&test.reason)).0);
        }
        Err(problem) => {
            ui.label(format!("{file} is saved, but its test could not run:"));
            ui.colored_label(tokens.violation_text, problem);
        }
    }
    ui.label(RichText::new(format!("odradek test {}", results::shell_quote(file))).monospace());
}

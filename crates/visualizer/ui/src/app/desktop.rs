//! Applies the commands that need files or the program `odradek`.

use std::path::PathBuf;

use crate::app::command::Command;
use crate::app::files::{self, FileDialog};
use crate::app::{App, apply};
use crate::model::Loaded;

impl App {
    /// Applies a command for which [`Command::needs_desktop`] is true.
    pub(super) fn run_on_desktop(&mut self, command: Command) {
        match command {
            Command::AskFile | Command::AskBeside => {
                let beside = command == Command::AskBeside;
                self.dialogs().file = Some(FileDialog::new(&self.settings.recent, beside));
            }
            Command::OpenExample => self.show_example(),
            Command::Gallery => {
                self.results = None;
                self.editor.iter_mut().for_each(|editor| editor.is_open = false);
                self.show_gallery();
            }
            Command::AskRun => self.open_run_dialog(None),
            Command::Prefill(options) => {
                self.last_options = *options;
                self.open_run_dialog(None);
            }
            Command::Edit => self.toggle_editor(),
            Command::New(system) => self.new_scenario(system),
            Command::RunDraft => self.run_draft(),
            Command::AskSave => self.ask_save(),
            Command::SaveTest => self.save_test(),
            Command::TryFix(flags) => self.change_and_run(|draft| flags.iter().try_for_each(|flag| draft.set(flag))),
            Command::MoveFault(id, change) => self.change_and_run(|draft| draft.move_fault(id.as_str(), change)),
            Command::TryLesson => self.try_lesson(),
            Command::AskLikelihood => self.start_likelihood(),
            Command::Run(job) => self.start_run(*job),
            Command::StopRun => self.running = None,
            Command::Inject(fault) => self.inject(fault),
            Command::Try(experiment) => self.try_experiment(experiment),
            command => {
                let Some(session) = &mut self.session else { return };
                match command {
                    Command::CopyMoment => {
                        let command = session.view_command();
                        session.view.notice = Some(format!("Copied: {command}"));
                        self.pending_clipboard_text = Some(command);
                    }
                    Command::AskNote | Command::Note(_) => session.handle_note(command),
                    command => apply::apply(&mut session.view, &session.model, command),
                }
            }
        }
    }

    /// Shows a trace that was loaded from `path`.
    pub(super) fn show_file(&mut self, loaded: Loaded, path: PathBuf, is_beside: bool) {
        files::remember(&mut self.settings.recent, &path);
        if is_beside {
            self.show_beside(loaded.model, Some(path));
        } else {
            self.show(loaded.model, loaded.follower);
            self.set_trace_path(&path);
            if let Some(second) = self.pending_beside.take() {
                self.load(&second, true);
            }
        }
        self.on_trace_opened(is_beside);
    }
}

//! Opens the editor for a run or for a new scenario, runs its draft, and saves that as a test.

use std::path::{Path, PathBuf};

use plan::System;

use crate::app::App;
use crate::app::session::Session;
use crate::app::start::Playback;
use crate::layout::forms::{Form, forms};
use crate::run::draft::Draft;
use crate::run::draft::save::FileChange;
use crate::run::{FinishedTest, Running, is_of_fork, plan_of};

pub(crate) struct Editor {
    draft: Draft,
    forms: Vec<Form>,
    pub is_open: bool,
    /// The text of the plan from which the draft was made, or with which it last ran.
    shown_plan: String,
    pub save: Option<SaveDialog>,
}

/// The state of the dialog that saves the draft as a test.
pub(crate) struct SaveDialog {
    pub file: String,
    pub stage: SaveStage,
}

pub(crate) enum SaveStage {
    /// The change that saving would make, or the reason why the file cannot be written.
    Preview(Result<FileChange, String>),
    /// The file is written, and `odradek test` runs it.
    Testing(Box<Running>),
    Done(Result<FinishedTest, String>),
}

impl Editor {
    fn new(draft: Draft) -> Editor {
        let (forms, shown_plan) = (forms(draft.document(), draft.last_plan()), draft.last_plan().to_toml());
        Editor { draft, forms, is_open: true, shown_plan, save: None }
    }

    pub fn draft(&self) -> &Draft {
        &self.draft
    }

    pub fn forms(&self) -> &[Form] {
        &self.forms
    }

    pub fn change<T>(&mut self, change: impl FnOnce(&mut Draft) -> T) -> T {
        let result = change(&mut self.draft);
        self.forms = forms(self.draft.document(), self.draft.last_plan());
        result
    }

    /// Shows what saving to `file` would change.
    pub fn preview(&mut self, file: String) {
        let stage = SaveStage::Preview(self.draft.change_of(Path::new(file.trim())));
        self.save = Some(SaveDialog { file, stage });
    }

    fn shows(&self, session: &Session) -> bool {
        session.model.plan().is_some_and(|plan| plan.to_toml() == self.shown_plan)
    }
}

impl App {
    pub(super) fn open_editor(&mut self) -> Option<&mut Editor> {
        self.editor.as_mut().filter(|editor| editor.is_open)
    }

    pub(super) fn toggle_editor(&mut self) {
        match self.open_editor() {
            Some(editor) => editor.is_open = false,
            None => _ = self.edit(),
        }
    }

    /// Opens the editor for the fork beside the run, or else for the run. A draft of that run keeps its changes.
    pub(super) fn edit(&mut self) -> Option<&mut Editor> {
        if self.open_editor().is_none() {
            match self.editor_for_run()? {
                Ok(editor) => self.editor = Some(Editor { is_open: true, ..editor }),
                Err(problem) => self.fail(problem),
            }
        }
        self.open_editor()
    }

    fn editor_for_run(&mut self) -> Option<Result<Editor, String>> {
        let first = self.session.as_ref()?;
        let second = self.beside.as_ref().map(|beside| &beside.session);
        let run = second.filter(|second| second.file.as_deref().is_some_and(is_of_fork)).unwrap_or(first);
        let earlier = match self.editor.take() {
            Some(editor) if editor.shows(run) => return Some(Ok(editor)),
            other => other.map(|editor| editor.draft),
        };
        let of_file = first.model.source().and_then(|file| Draft::of_file(Path::new(file), first.model.header().seed));
        let draft = plan_of(&run.model).and_then(|plan| Draft::of_plan(plan, earlier.into_iter().chain(of_file)));
        Some(draft.map(Editor::new))
    }

    /// Closes the editor if another run has been opened.
    pub(super) fn close_editor_of_other_run(&mut self) {
        if let (Some(editor), Some(session)) = (&mut self.editor, &self.session) {
            editor.is_open &= editor.shows(session);
        }
    }

    pub(super) fn new_scenario(&mut self, system: System) {
        self.close_trace();
        self.close_gallery();
        (self.results, self.running) = (None, None);
        self.editor = Some(Editor::new(Draft::new(system)));
    }

    /// Runs the draft, beside the open run if there is one.
    pub(super) fn run_draft(&mut self) {
        let Some(editor) = self.open_editor() else { return };
        let Some(job) = editor.draft.job() else { return };
        editor.shown_plan = editor.draft.last_plan().to_toml();
        self.failure = None;
        self.start_run(job);
        self.start_state.playback =
            Some(if self.session.is_some() { Playback::Difference } else { Playback::FromStart });
    }

    /// Changes the draft of the run, and runs it unless it starts programs, which the editor names first.
    pub(super) fn change_and_run(&mut self, change: impl FnOnce(&mut Draft) -> Result<(), String>) {
        let Some(editor) = self.edit() else { return };
        match editor.change(change) {
            Err(problem) => self.fail(problem),
            Ok(()) if editor.draft.last_plan().has_processes() => {}
            Ok(()) => self.run_draft(),
        }
    }

    pub(super) fn ask_save(&mut self) {
        let folder = self.start_state.project_folder().join("scenarios");
        let Some(editor) = self.edit() else { return };
        let own = editor.draft.origin().map(|origin| origin.file.clone());
        let file = own.unwrap_or_else(|| free_file(&folder, &editor.draft.last_plan().name));
        editor.preview(file.display().to_string());
    }

    /// Writes the file of the dialog, and starts its test.
    pub(super) fn save_test(&mut self) {
        let Some(editor) = self.editor.as_mut() else { return };
        let Some(SaveDialog { file, .. }) = editor.save.take() else { return };
        let stage = match editor.change(|draft| draft.save(Path::new(file.trim()))) {
            Err(problem) => SaveStage::Preview(Err(problem)),
            Ok(job) => match Running::start(&self.program, job) {
                Ok(running) => SaveStage::Testing(Box::new(running)),
                Err(problem) => SaveStage::Done(Err(problem)),
            },
        };
        editor.save = Some(SaveDialog { file, stage });
    }

    pub(super) fn poll_test(&mut self, context: &egui::Context) {
        let Some(SaveDialog { stage, .. }) = self.editor.as_mut().and_then(|editor| editor.save.as_mut()) else {
            return;
        };
        let SaveStage::Testing(running) = stage else { return };
        match running.poll() {
            None => context.request_repaint_after(std::time::Duration::from_millis(100)),
            Some(result) => {
                let test =
                    result.and_then(|()| running.tests.pop().ok_or_else(|| "odradek reported no test".to_owned()));
                *stage = SaveStage::Done(test);
            }
        }
    }
}

/// A file in `folder` that does not exist yet. A scenario's name has no slash.
fn free_file(folder: &Path, name: &str) -> PathBuf {
    let names = std::iter::once(name.to_owned()).chain((2..).map(|number| format!("{name}-{number}")));
    names.map(|name| folder.join(format!("{name}.toml"))).find(|file| !file.exists()).unwrap_or_default()
}

//! Starts runs from the gallery and from the map, and plays them once they have opened.

mod gallery;

use std::path::{Path, PathBuf};

use crate::app::command::Command;
use crate::app::start::gallery::GalleryState;
use crate::app::{App, lessons};
use crate::layout::format_time;
use crate::model::{At, Model};
use crate::panels::start::OpenVariant;
use crate::run::{
    Experiment, Job, QuickFault, Scenarios, fault_time, fork, fork_time, is_postponed, plan_of, writable_runs_dir,
};

/// The time before an added fault from which a fork plays, in ns.
const LEAD_IN: u64 = 2_000_000_000;

/// The state of the gallery and of the runs that it started.
#[derive(Default)]
pub(crate) struct StartState {
    /// The playback that begins when the trace of the last job opens.
    pub(super) playback: Option<Playback>,
    /// The folder that the last job writes to, if the app chose it.
    pub(super) folder: Option<PathBuf>,
    /// The folder for runs, if it is not the default one.
    runs_dir: Option<PathBuf>,
    scenarios: Option<Scenarios>,
    gallery: Option<GalleryState>,
    /// The trace that was opened last, if it is one of several variants.
    variant: Option<(PathBuf, OpenVariant)>,
}

/// The point from which a new run plays.
#[derive(Clone, Copy)]
pub(super) enum Playback {
    FromStart,
    /// From shortly before the added fault, which begins at this time in ns.
    Fork(u64),
    /// From shortly before the first difference from the run beside it.
    Difference,
}

impl StartState {
    /// The folder in which `scenarios/` and `runs/` are.
    pub(super) fn project_folder(&self) -> PathBuf {
        self.runs_dir.as_deref().and_then(Path::parent).map(Path::to_owned).unwrap_or_default()
    }
    pub(super) fn has_shown_gallery(&self) -> bool {
        self.gallery.is_some()
    }
}

impl App {
    /// Overrides the folder to which runs are written.
    pub fn keep_runs_in(&mut self, folder: PathBuf) {
        self.start_state.runs_dir = Some(folder);
    }

    /// The scenarios of the program, which is started on the first call.
    fn scenarios(&mut self) -> Scenarios {
        let known = self.start_state.scenarios.take().filter(|scenarios| scenarios.program() == self.program);
        self.start_state.scenarios.insert(known.unwrap_or_else(|| Scenarios::fetch(self.program.clone()))).clone()
    }

    /// Runs a scenario, given by its file or its built-in name, and plays it.
    pub fn watch(&mut self, scenario: &str) {
        self.show_gallery();
        self.start_state.gallery.iter_mut().for_each(|gallery| gallery.pending = Some(scenario.to_owned()));
    }

    /// Chooses the folder of a job that is about to start, and the playback that follows it.
    pub(super) fn prepare_job(&mut self, job: &mut Job) {
        let runs_dir = self.start_state.runs_dir.clone();
        self.start_state.folder = job.write_below(|| runs_dir.unwrap_or_else(writable_runs_dir));
        self.start_state.playback = match &mut self.session {
            Some(session) if job.out.is_some() => {
                session.view.playing = false;
                fork_time(&session.model, session.view.focus.event).ok().map(Playback::Fork)
            }
            Some(session) if !session.view.preset.is_for_watching() => None,
            _ => job.wish.as_ref().map(|_| Playback::FromStart),
        };
    }

    /// Reruns the plan with `fault` at the focus.
    pub(super) fn inject(&mut self, fault: QuickFault) {
        self.add_fault(|model, now| fault.to_toml(model, now));
    }

    /// Reruns the plan with a change.
    pub(super) fn try_experiment(&mut self, experiment: Experiment) {
        match experiment.to_fault() {
            Some(fault) => self.add_fault(|_, _| Ok(fault)),
            None => {
                self.promote_fault_target();
                let Some(session) = &self.session else { return };
                self.start_fork(plan_of(&session.model).and_then(|plan| experiment.rerun(plan)));
            }
        }
    }

    /// Runs the experiment of the lesson that is shown.
    pub(super) fn try_lesson(&mut self) {
        let Some(session) = &self.session else { return };
        let Some(lesson) = session.view.lesson else { return };
        self.start_fork(lessons::experiment(&session.model, lesson));
    }

    /// Reruns the plan with the fault that `write` returns for the focus. While the editor is open, that gets the fault.
    fn add_fault(&mut self, write: impl FnOnce(&Model, usize) -> Result<String, String>) {
        let second = self.beside.as_ref().filter(|beside| beside.is_fault_target).map(|beside| &beside.session);
        let Some(session) = second.or(self.session.as_ref()) else { return };
        let (model, now) = (&session.model, session.view.focus.event);
        let (at, fault) = match write(model, now).and_then(|fault| Ok((fault_time(model, now)?, fault))) {
            Ok(written) => written,
            Err(problem) => return self.fail(problem),
        };
        let has_programs = model.plan().is_some_and(plan::Plan::has_processes);
        let job = fork(model, now, &fault);
        if has_programs || self.open_editor().is_some() {
            return self.change_and_run(|draft| {
                draft.add_fault(at, &fault);
                Ok(())
            });
        }
        self.promote_fault_target();
        self.start_fork(job);
    }

    /// Makes the second run the one that a new fork is compared with, if the fork comes from its panels.
    fn promote_fault_target(&mut self) {
        if self.beside.as_ref().is_some_and(|beside| beside.is_fault_target) {
            self.run(Command::KeepBeside);
        }
    }

    fn start_fork(&mut self, job: Result<Job, String>) {
        self.failure = None;
        match job {
            Ok(job) => self.start_run(job),
            Err(problem) => self.fail(problem),
        }
    }

    /// Called after a loaded trace has been shown.
    pub(super) fn on_trace_opened(&mut self, is_beside: bool) {
        let first_file = self.session.as_ref().and_then(|session| session.file.clone());
        if !is_beside {
            // A fork of the former trace has nothing to be compared with.
            self.running.take_if(|running| running.job.out.is_some());
            let with_variant = |file: PathBuf| Some((file.clone(), OpenVariant::of(&file, || self.scenarios())?));
            self.start_state.variant = first_file.clone().and_then(with_variant);
        }
        let opened = if is_beside { self.beside.as_ref().and_then(|it| it.session.file.clone()) } else { first_file };
        let is_from_job = |folder: &Path| opened.as_ref().is_some_and(|file| file.starts_with(folder));
        if self.running.is_some() || !self.start_state.folder.as_deref().is_some_and(is_from_job) {
            return;
        }
        match self.start_state.playback.take() {
            Some(Playback::FromStart) => self.play_from_start(),
            Some(Playback::Fork(at)) => self.play_fork(at),
            Some(Playback::Difference) => {
                let difference = self.session.as_ref().and_then(|it| Some(it.model.at(it.view.parts_at?)));
                self.play_from(difference.unwrap_or(0).saturating_sub(LEAD_IN));
            }
            None => {}
        }
    }

    /// Plays both runs from shortly before `at` (ns), where they begin to differ.
    pub(super) fn play_fork(&mut self, at: u64) {
        let Some(session) = &mut self.session else { return };
        if let Some(times) = lessons::experiment_times(&session.view, &session.model) {
            self.play_from(times.start);
            return self.session.iter_mut().for_each(|session| session.view.pause_at = Some(times.end));
        }
        let is_postponed = is_postponed(at, session.model.at(session.view.focus.event));
        self.play_from(at.saturating_sub(LEAD_IN));
        if let Some(session) = self.session.as_mut().filter(|_| is_postponed) {
            session.view.notice =
                Some(format!("The warm-up has no faults, so this one begins at {}.", format_time(at)));
        }
    }

    fn play_from(&mut self, time: u64) {
        self.run(Command::GoTo(At::Time(time)));
        self.run(Command::Play);
    }

    /// Starts a run that waited for its variants, and gives the toolbar those of the open run.
    pub(super) fn poll_start(&mut self, context: &egui::Context) {
        self.poll_gallery(context);
        let file = self.session.as_ref().and_then(|session| session.file.as_ref());
        let variant = self.start_state.variant.as_ref().filter(|(trace, _)| Some(trace) == file);
        OpenVariant::publish(context, variant.map(|(_, variant)| variant));
    }
}

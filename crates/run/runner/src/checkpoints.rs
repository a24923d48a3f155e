//! Shares the tapes and checkpoints of programs between the workers of a command, and keeps them from deciding a verdict.
//!
//! A run that fails, and a sample of those that pass, are repeated from the start. After a mismatch the cache is off, and all work
//! whose results rest on it is repeated.

use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard};

use plan::Plan;
use processes::Root;
use serde::{Deserialize, Serialize};
use sim::retries::{Attempt, Retry, repeat};
use tracer::CacheUsage;

use crate::Report;
use crate::error::CliError;
use crate::programs::files::{self, Hashes};

/// The space that the checkpoints may take for each service with a program, and in all, in bytes.
const BYTES_PER_PROGRAM: u64 = 3 << 30;
const MAX_BYTES: u64 = 8 << 30;
/// Of each thousand runs that pass with the cache, those with these numbers are repeated from the start.
const SAMPLES: [u64; 2] = [1, 32];
/// Removes the folder `$0` when standard input ends, and so even after SIGKILL. A worker may still be writing at the first attempt.
const JANITOR: &str = r#"trap '' HUP INT TERM; read -r _; rm -rf -- "$0" 2>/dev/null || { sleep 2; rm -rf -- "$0"; }"#;

/// The cache of one piece of work. Dropping it removes its files.
pub struct Checkpoints {
    root: Root,
    janitor: Child,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The number of runs that have passed with the cache.
    passes: u64,
    /// See [`Checkpoints::omit_samples`].
    omits_samples: bool,
    /// Whether a result that no run from the start has confirmed was returned.
    has_unconfirmed: bool,
    /// The reason why the cache is off.
    mismatch: Option<String>,
    /// The files that the runs so far have read.
    files: Hashes,
    installed: Hashes,
    /// The numbers of runs that have saved a checkpoint and that could not, and the latest reason for that.
    saved: u64,
    refused: u64,
    refusal: Option<String>,
}

/// The cache as a worker process needs it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CacheFolder {
    pub path: PathBuf,
    pub max_bytes: u64,
}

/// The next step after a run with the cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Decision {
    /// No tape has responded, so the run was one from the start.
    Confirmed,
    Unconfirmed,
    Repeat,
}

impl Checkpoints {
    /// Does `work` with a cache if `is_enabled`, and again without one if its results turn out to be unreliable.
    pub fn scope<T>(
        is_enabled: bool,
        mut work: impl FnMut(Option<&Checkpoints>) -> Result<T, CliError>,
    ) -> Result<T, CliError> {
        let warn = |error: &io::Error| {
            crate::progress::print_warning(&format!(
                "every run starts its programs itself: no folder for checkpoints: {error}"
            ))
        };
        let mut checkpoints = is_enabled.then(Checkpoints::create).and_then(|it| it.inspect_err(warn).ok());
        let attempt = |_: &[Retry]| {
            let (result, used) = (work(checkpoints.as_ref()), checkpoints.take());
            used.iter().for_each(Checkpoints::note_refusal);
            match used.is_some_and(|it| it.must_repeat()) {
                true => Ok(Attempt::Continue(Retry::CheckpointsRejected)),
                false => result.map(Attempt::Break),
            }
        };
        Ok(repeat(attempt)?.0)
    }

    fn create() -> io::Result<Checkpoints> {
        let root = Root::create(&std::env::temp_dir())?;
        let mut janitor = Command::new("/bin/sh");
        janitor.args(["-c", JANITOR]).arg(root.path()).process_group(0);
        let janitor = janitor.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        Ok(Checkpoints { root, janitor, state: Mutex::default() })
    }

    /// Repeats no run that passes, for work that has no verdict.
    pub fn omit_samples(&self) {
        self.lock().omits_samples = true;
    }

    /// Whether the work in this [scope](Checkpoints::scope) will be repeated, so that its stored results must be withdrawn.
    pub fn must_repeat(&self) -> bool {
        let state = self.lock();
        state.mismatch.is_some() && state.has_unconfirmed
    }

    /// Rejects the cache unless a run with it and the same run from the start have one fingerprint. `None` stands for no verdict.
    pub(crate) fn confirm(&self, cached: Option<String>, from_start: Option<String>) {
        if cached != from_start {
            self.reject("a run with them differs from the same run from the start");
        }
    }

    /// Switches the cache off, and says why.
    pub fn reject(&self, reason: &str) {
        let mut state = self.lock();
        if state.mismatch.is_none() {
            let (label, consequence) = match state.has_unconfirmed {
                true => ("warning", ", and the runs that used them are repeated from the start"),
                false => ("note", ", so every run starts its programs itself"),
            };
            errln!("{label}: checkpoints are off{consequence}: {}", state::one_line(reason));
            state.mismatch = Some(reason.into());
        }
    }

    /// Says why the work was slow, if most runs that wanted a checkpoint could not save one.
    fn note_refusal(&self) {
        let State { refusal, refused, saved, mismatch, .. } = &*self.lock();
        if let Some(reason) = refusal.as_ref().filter(|_| refused > saved && mismatch.is_none()) {
            errln!(
                "note: a program could not be saved in a checkpoint, which has cost only time: {}",
                state::one_line(reason)
            );
        }
    }

    /// `None` if the plan must run from the start. The observer of an original reads its files at each step, which would end any tape.
    pub(crate) fn folder_for(&self, plan: &Plan) -> Option<CacheFolder> {
        let max_bytes = MAX_BYTES.min(BYTES_PER_PROGRAM * plan.programs().count() as u64);
        // The temporary folder may be in memory.
        let max_bytes = max_bytes.min(crate::memory::limit().unwrap_or(u64::MAX) / 4);
        let is_usable = plan.has_programs() && !plan.original.is_selected() && self.lock().mismatch.is_none();
        is_usable.then(|| CacheFolder { path: self.root.path().into(), max_bytes })
    }

    /// Decides on a run with the cache. `report` is `None` unless the run has a verdict. With `repeats_failure`, the caller repeats a
    /// failed run itself.
    pub(crate) fn decide(&self, report: Option<&Report>, usage: Option<CacheUsage>, repeats_failure: bool) -> Decision {
        let changed = report.map(|report| self.lock().add_files(report)).filter(|changed| !changed.is_empty());
        let changed = changed.map(|it| format!("the program has changed during the command: {}", files::list(&it)));
        // A worker that has died or hung reports nothing.
        let Some(usage) = usage else { return Decision::Repeat };
        usage.mismatch.iter().chain(&changed).for_each(|reason| self.reject(reason));
        let has_passed = report.map(|report| report.outcome.record.signature().is_none());
        let is_repeated_by_caller = repeats_failure && report.is_some_and(|it| !it.fails_at_start());
        self.lock().decide(usage, has_passed, is_repeated_by_caller)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("the lock is not poisoned")
    }
}

impl State {
    /// Returns the files that an earlier run has seen in another state.
    fn add_files(&mut self, report: &Report) -> Vec<String> {
        let Some(programs) = &report.programs else { return Vec::new() };
        // The interpreter of a command may be in both lists, with a hash in one and its time in the other.
        let lists = [(&mut self.files, &programs.summary.files), (&mut self.installed, &programs.installed)];
        let changed = lists.into_iter().flat_map(|(known, files)| {
            files.iter().filter(|(path, hash)| known.entry((*path).clone()).or_insert_with(|| (*hash).clone()) != *hash)
        });
        changed.map(|(path, _)| path.trim_end_matches('?').to_owned()).collect()
    }

    fn decide(&mut self, usage: CacheUsage, has_passed: Option<bool>, is_repeated_by_caller: bool) -> Decision {
        self.saved += u64::from(usage.saved > 0);
        self.refused += u64::from(usage.refusal.is_some());
        self.refusal = usage.refusal.or(self.refusal.take());
        if usage.replayed == 0 {
            return Decision::Confirmed;
        }
        self.passes += u64::from(has_passed == Some(true));
        let may_stand = match has_passed {
            Some(true) => self.omits_samples || !SAMPLES.contains(&(self.passes % 1000)),
            Some(false) => is_repeated_by_caller,
            None => false,
        };
        if self.mismatch.is_some() || !may_stand {
            return Decision::Repeat;
        }
        self.has_unconfirmed = true;
        Decision::Unconfirmed
    }
}

impl Drop for Checkpoints {
    fn drop(&mut self) {
        // Waiting closes its standard input.
        _ = self.janitor.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replayed(count: u64) -> CacheUsage {
        CacheUsage { replayed: count, ..CacheUsage::default() }
    }

    #[test]
    fn two_of_a_thousand_passes_are_repeated() {
        let mut state = State::default();
        let repeated = (1..=1020).filter(|_| state.decide(replayed(1), Some(true), false) == Decision::Repeat);
        assert_eq!(Vec::from_iter(repeated), [1, 32, 1001]);
    }

    #[test]
    fn a_failure_or_an_error_is_repeated_unless_no_tape_was_used_or_the_caller_repeats_it() {
        let decide = |count, has_passed, by_caller| State::default().decide(replayed(count), has_passed, by_caller);
        assert_eq!([decide(1, Some(false), false), decide(1, None, true)], [Decision::Repeat; 2]);
        assert_eq!(
            [decide(0, Some(false), false), decide(1, Some(false), true)],
            [Decision::Confirmed, Decision::Unconfirmed]
        );
    }

    #[test]
    fn work_is_repeated_after_a_mismatch_only_if_a_result_rests_on_the_cache() {
        let attempts = |passes| {
            let mut folders = Vec::new();
            let work = |checkpoints: Option<&Checkpoints>| {
                folders.push(checkpoints.map(|it| it.root.path().to_owned()));
                if let Some(checkpoints) = checkpoints {
                    (0..passes).for_each(|_| _ = checkpoints.lock().decide(replayed(1), Some(true), false));
                    checkpoints.reject("a test");
                    assert_eq!(checkpoints.lock().decide(replayed(1), Some(true), false), Decision::Repeat);
                }
                Ok(())
            };
            Checkpoints::scope(true, work).unwrap();
            assert!(!folders[0].as_ref().unwrap().exists());
            Vec::from_iter(folders.iter().map(Option::is_some))
        };
        assert_eq!([attempts(1), attempts(2)], [vec![true], vec![true, false]]);
    }
}

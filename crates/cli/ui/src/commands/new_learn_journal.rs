//! Keeps the result of each run of `odradek new --learn` until learning has succeeded, so that a further command resumes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use learn::RunResult;
use plan::Plan;
use results::Key;
use runner::error::CliError;
use runner::files::lines::JsonLines;
use runner::programs::files::Hashes;
use runner::resume::{Freshness, key_of_plan};
use serde::{Deserialize, Serialize};

/// The name of the file beside the folders of the runs.
const FILE: &str = "unfinished.jsonl";

/// The parts of a run's report that the command uses.
#[derive(Serialize, Deserialize)]
pub(super) struct Finished {
    pub result: RunResult,
    /// The addresses at which the programs were refused.
    pub refused: Vec<String>,
}

#[derive(Serialize, Deserialize)]
struct Line {
    key: Key,
    /// The project's files that the programs have read.
    files: Hashes,
    /// The key of the other files that they have read.
    installed: Key,
    /// A [`Finished`] in JSON. Only the build that the key names can read it.
    finished: String,
}

results::impl_json!(Line);

pub(super) struct Journal {
    path: PathBuf,
    file: JsonLines<Line>,
    freshness: Freshness,
    stored: BTreeMap<Key, Line>,
}

impl Journal {
    pub fn open(folder: &Path) -> Result<Journal, CliError> {
        let path = folder.join(FILE);
        let mut stored = BTreeMap::new();
        let file = JsonLines::open(&path, |line: Line| drop(stored.insert(line.key, line)))?;
        Ok(Journal { path, file, freshness: Freshness::open(folder)?, stored })
    }

    /// The stored result of a plan, if the build and the files of its programs are unchanged.
    pub fn take(&mut self, plan: &Plan) -> Option<Finished> {
        let line = self.stored.remove(&key_of_plan(plan.clone(), None))?;
        self.freshness.check(&line.files, Some(line.installed)).ok()?;
        serde_json::from_str(&line.finished).ok()
    }

    /// Stores a result with the project's and the installed files of its run. One whose items have a secret is left out.
    pub fn add(
        &mut self,
        plan: &Plan,
        finished: &Finished,
        (files, installed): (Hashes, Hashes),
    ) -> Result<(), CliError> {
        let mut json = serde_json::json!(finished);
        let finished = json.to_string();
        plan.masker().hide_in(&mut json);
        let hidden = json.to_string();
        if hidden != finished {
            return Ok(());
        }
        let installed = self.freshness.add(installed)?;
        self.file.append(&Line { key: key_of_plan(plan.clone(), None), files, installed, finished })
    }

    pub fn remove(self) -> Result<(), CliError> {
        std::fs::remove_file(&self.path).map_err(|error| CliError::file(&self.path, "remove", &error))
    }
}

//! Defines the file `verdict.json` of a run's folder.

use std::path::PathBuf;

use outcome::{Measures, RunRecord, Warning};
use serde::{Deserialize, Serialize};
use state::story::Wait;

use crate::explanation::Explanation;

/// The content of `verdict.json`: a run's record, and the build that ran it.
#[derive(Debug, Serialize, Deserialize)]
pub struct VerdictFile<Record = RunRecord> {
    /// The record.
    #[serde(flatten)]
    pub record: Record,
    /// The facts that limit the meaning of the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
    /// The harm, its cause and its fix. Older builds did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explanation: Option<Explanation>,
    /// The figures for a comparison with other systems, if the scenario makes one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measures: Option<Measures>,
    /// The long waits, as the story has them. Older builds did not record them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waits: Vec<Wait>,
    /// The commit of the build. Older builds did not record it.
    pub commit: Option<String>,
    /// The scenario that the directory belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
    /// The run directory, if the default one belongs to another scenario of the same name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directory: Option<PathBuf>,
}

impl VerdictFile<&RunRecord> {
    /// The file's content, on one line.
    #[inline(never)]
    pub fn to_json(&self) -> serde_json::Result<String> {
        serde_json::to_string(self)
    }
}

impl VerdictFile {
    /// The record with its explanation, if it has one.
    pub fn explained(&self) -> Option<(&RunRecord, &Explanation)> {
        Some((&self.record, self.explanation.as_ref()?))
    }

    #[inline(never)]
    pub fn from_json(text: &[u8]) -> serde_json::Result<VerdictFile> {
        serde_json::from_slice(text)
    }
}

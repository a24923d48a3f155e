//! The fixes of all findings, applied to the text of the user's files and simulated together.

use std::collections::BTreeSet;

use deployment::EditedFile;
use serde::Serialize;

use crate::{Cell, Row};

/// Chooses the fixes that are applied to the files.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ChangeOptions {
    /// The ids of the findings, topics and queues that stay as they are.
    pub accepted: BTreeSet<String>,
    /// The fixes of [`Assessment::patch`](crate::Assessment::patch); `None` if no patch is wanted.
    pub patch: Option<PatchScope>,
}

/// The fixes that a patch has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PatchScope {
    /// Those with [`Rollout::InPlace`](crate::Rollout::InPlace).
    RunningCluster,
    /// All.
    NewCluster,
}

/// A consistent set of fixes, and the result of the files that have them.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct ChangeSet {
    /// The fixes that the edited files have, in the order in which they were applied.
    pub applied: Vec<AppliedFix>,
    /// The fixes that the edited files lack.
    pub left_out: Vec<LeftOutFix>,
    /// The table that an assessment of the edited files gives.
    pub table: Vec<Row>,
    /// The cells whose effect differs from the one before.
    pub differences: Vec<Difference>,
    /// The edited files. They are not serialised, because they may hold secrets.
    #[serde(skip)]
    pub files: Vec<EditedFile>,
}

/// A fix in the edited files.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct AppliedFix {
    /// The id of the finding.
    pub id: String,
    /// See [`Change::summary`](crate::Change::summary). Empty if an earlier fix removed the cause too.
    pub changes: Vec<String>,
}

/// A fix that the edited files lack, wholly or in part.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct LeftOutFix {
    /// The id of the finding.
    pub id: String,
    /// The kind of reason.
    pub reason: LeftOutReason,
    /// The reason in words, without a full stop.
    pub detail: String,
}

/// The reason why a fix is not in the edited files.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum LeftOutReason {
    /// The finding is accepted.
    Accepted,
    /// The change is not safe in place.
    NotInPlace,
    /// A person has to make an edit.
    ByHand,
    /// The change needs another that is left out.
    Dependent,
}

/// A failure whose effect on some topics differs after the fixes.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Difference {
    /// The index in [`ChangeSet::table`].
    pub row: usize,
    /// The topics of that row that had the cell `before`.
    pub topics: Vec<String>,
    /// The cell as the files are; `None` if the failure could not happen.
    pub before: Option<Cell>,
    /// The cell of the edited files.
    pub after: Cell,
    /// Whether the fixes bring this harm.
    pub is_side_effect: bool,
}

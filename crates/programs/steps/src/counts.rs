//! Groups the equal steps of each service, from the start of chaos to the end of settle.

use serde::{Deserialize, Serialize};
use sorted::Map;
use trace::Name;

use crate::labels::Mode;
use crate::name::response_text;
use crate::{Role, Step};

/// The number of a kind's occurrences that are kept.
const MAX_OCCURRENCES: usize = 64;
/// The number of kinds that are kept for a run. More than this show ids in the names of steps.
const MAX_KINDS: usize = 1_000;

/// The steps of one service that have one name.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StepKind {
    /// The program's service.
    pub service: String,
    /// The name of the steps.
    pub name: String,
    /// The role of the first.
    pub role: Role,
    /// Whether the program gets bytes in these steps.
    pub is_received: bool,
    /// See [`Step::is_refusable`].
    #[serde(default)]
    pub is_refusable: bool,
    /// See [`Step::second_code`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub second_code: Option<u16>,
    /// See [`Step::cannot_fail`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cannot_fail: bool,
    /// See [`Step::close_code`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub close_code: Option<u16>,
    /// Whether the first is a write to which the broker sends no response.
    #[serde(default)]
    pub is_unconfirmed: bool,
    /// The longest [`StepReader::timeout_ms`](crate::StepReader::timeout_ms) of the steps' connections.
    #[serde(default)]
    pub timeout_ms: u64,
    /// The first 64 steps.
    pub occurrences: Vec<Occurrence>,
}

/// One step of a [`StepKind`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Occurrence {
    /// The time since the start of chaos, in nanoseconds.
    pub at_ns: u64,
    /// The node at the other end of the connection. `None` for a sync or a fact.
    pub peer: Option<String>,
    /// The name of the service's latest input, write, commit or acknowledgement before this step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follows: Option<String>,
}

impl StepKind {
    /// Whether this kind has the responses to the steps of `request`.
    pub fn responds_to(&self, request: &StepKind) -> bool {
        self.service == request.service && self.name == response_text(&request.name)
    }
}

/// The kinds of step that have occurred, with their occurrences.
#[derive(Default)]
pub struct Counts {
    /// In the order of their first steps.
    kinds: Vec<StepKind>,
    indexes: Map<(String, String), usize>,
    /// For each service, the index of the kind that its next step [follows](Occurrence::follows).
    latest: Map<String, usize>,
}

impl Counts {
    /// Counts one step of a service.
    pub fn add(
        &mut self,
        service: &str,
        step: &Step,
        is_received: bool,
        timeout_ms: u64,
        (at_ns, peer): (u64, Option<Name>),
    ) {
        let key = (service.to_owned(), step.name.as_str().to_owned());
        if !self.indexes.contains_key(&key) && self.kinds.len() < MAX_KINDS {
            let (service, name) = key.clone();
            self.indexes.insert(key.clone(), self.kinds.len());
            self.kinds.push(StepKind {
                service,
                name,
                role: step.role,
                is_received,
                is_refusable: step.is_refusable,
                second_code: step.second_code,
                cannot_fail: step.cannot_fail,
                close_code: step.close_code,
                is_unconfirmed: step.mode == Mode::WithoutConfirms,
                timeout_ms,
                occurrences: Vec::new(),
            });
        }
        let Some(index) = self.indexes.get(&key) else { return };
        self.kinds[*index].timeout_ms = timeout_ms.max(self.kinds[*index].timeout_ms);
        if self.kinds[*index].occurrences.len() < MAX_OCCURRENCES {
            let follows = self.latest.get(&key.0).map(|latest| self.kinds[*latest].name.clone());
            self.kinds[*index].occurrences.push(Occurrence { at_ns, peer: peer.map(|peer| peer.to_string()), follows });
        }
        if matches!(step.role, Role::Input | Role::Write | Role::Commit | Role::Acknowledge | Role::Reject) {
            self.latest.insert(key.0, *index);
        }
    }

    /// Removes all kinds, in the order of their first steps.
    pub fn take(&mut self) -> Vec<StepKind> {
        std::mem::take(self).kinds
    }
}

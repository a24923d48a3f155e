//! The part of `preconditions` that all brokers share: the rules that the simulated disk and the stores check.
//!
//! - `storage/not-durable`: nothing is deleted, replaced or trusted before the file that takes its role is durable.
//! - `storage/wrong-index`: an index agrees with its log.
//! - `recovery/incomplete`, `recovery/differs`: after a recovery or a truncation, a store's state equals a replay of what was
//!   durable (`host::History`).
//!
//! Legal: a wrong index on a disk whose bits a fault has flipped; after such a fault on any disk, another state.

use plan::FaultType;
use sorted::Set;
use trace::{Event, EventKind, Name};

use crate::{Findings, ViolationDraft};

/// Reports the broken rules of storage.
#[derive(Default)]
pub struct StorageRules {
    corrupted: Set<Name>,
}

impl StorageRules {
    /// Checks the next event.
    pub fn observe(&mut self, event: &Event, findings: &mut Findings) {
        match &event.kind {
            EventKind::FaultBegan { kind, target, .. }
                if FaultType::parse(kind.as_str()) == Some(FaultType::BitRot) =>
            {
                self.corrupted.extend(target.nodes());
            }
            EventKind::StorageRuleBroken { rule, text } => {
                let (kind, is_legal) = match rule.as_str() {
                    "not-durable" => ("storage/not-durable", false),
                    "wrong-index" => ("storage/wrong-index", self.corrupted.contains(&event.node)),
                    of_recovery => (of_recovery, !self.corrupted.is_empty()),
                };
                if !is_legal {
                    findings.raise(ViolationDraft::at(event, None, kind, format!("{} {text}", event.node)));
                }
            }
            _ => {}
        }
    }
}

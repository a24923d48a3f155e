//! `one-primary` (Q0): checks by the events of ActiveMQ's store that only the holder of its lock writes to it.
//!
//! - `two-writers`: a broker writes while another holds the lock.
//! - `without-lock`: a broker writes while no broker holds the lock.
//! - `two-holders`: the store gives its lock to a second broker.
//!
//! Sources: AMQ-4705.
//! Legal: a broker that has lost the lock acts as the primary until it reaches the store again. It stores nothing meanwhile.

use judge::{Findings, ViolationDraft};
use sorted::Set;
use trace::{Event, EventId, EventKind, Name};

use crate::judge::QueueOracle;
use crate::ledger::Ledger;

#[derive(Default)]
pub struct OnePrimary {
    /// Each writer with the state of the lock under which it was reported, so that its further writes are not.
    reported: Set<(Name, EventId)>,
}

impl QueueOracle for OnePrimary {
    fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) {
        let store = &ledger.state.queueing.store;
        let (kind, summary) = match (&event.kind, store.lock_holder) {
            (&EventKind::StoreWritten { writer, .. }, holder) => {
                findings.count_check();
                match holder {
                    _ if holder == Some(writer) || !self.reported.insert((writer, store.lock_event)) => return,
                    Some(holder) => {
                        ("two-writers", format!("{writer} writes to the store while {holder} holds its lock"))
                    }
                    None => ("without-lock", format!("{writer} writes to the store although it has lost the lock")),
                }
            }
            (&EventKind::StoreLockChanged { holder, held: true, .. }, Some(other)) if other != holder => {
                ("two-holders", format!("the store gives its lock to {holder} while {other} holds it"))
            }
            _ => return,
        };
        findings.raise(ViolationDraft::at(event, None, kind, summary).with_evidence([store.lock_event]));
    }
}

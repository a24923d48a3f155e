//! Checks one rule for every store and log: after a recovery or a truncation, the state equals a replay of what was durable.
//!
//! A store records a hash of each state that it reaches by its normal work, and says which of them are on disk. The simulation keeps
//! these hashes when the process ends. A state that the store later rebuilds from its files must be one of them
//! (`recovery/differs`), and no older than the last one that the disk had to keep (`recovery/incomplete`).

use std::cell::RefCell;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

use trace::Fingerprint;

use crate::Disk;
use crate::disk::DiskKind;
use crate::sim::disk::DiskHandle;

/// The hash of a store's state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StoreState {
    position: u64,
    content: u64,
}

impl StoreState {
    /// A state of a store that records each state before it writes it. Any other state is then wrong.
    pub fn of(content: impl Hash) -> StoreState {
        StoreState::at((), content)
    }

    /// A state of a store that records only some states. It is compared with those at the same position, if there are any.
    pub fn at(position: impl Hash, content: impl Hash) -> StoreState {
        StoreState { position: StoreState::hash(position), content: StoreState::hash(content) }
    }

    /// Hashes a part of a state.
    pub fn hash(part: impl Hash) -> u64 {
        let mut hasher = Fingerprint::hasher();
        part.hash(&mut hasher);
        hasher.finish()
    }

    /// Hashes the parts of a state, in any order.
    pub fn hash_all(parts: impl IntoIterator<Item = impl Hash>) -> u64 {
        parts.into_iter().map(StoreState::hash).fold(0, u64::wrapping_add)
    }
}

/// The index of a state in its [`History`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct StateIndex(usize);

/// The states of one store, oldest first.
#[derive(Default)]
pub(crate) struct States {
    all: Vec<StoreState>,
    /// The latest state that survives a power loss.
    durable: StateIndex,
    /// The latest state in the page cache, with the number of the disk's power losses before it was written.
    written: (u32, StateIndex),
}

impl States {
    /// The oldest state that a recovery may give.
    fn oldest_allowed(&self, power_losses: u32) -> StateIndex {
        let (earlier_losses, written) = self.written;
        if earlier_losses == power_losses { self.durable.max(written) } else { self.durable }
    }

    fn find(&self, state: StoreState) -> Option<StateIndex> {
        self.all.iter().rposition(|known| *known == state).map(StateIndex)
    }

    /// The rule that a rebuilt state breaks, with a description of that state.
    fn broken_rule(&self, state: StoreState, oldest_allowed: StateIndex) -> Option<(&'static str, &'static str)> {
        match self.find(state) {
            Some(index) if index < oldest_allowed => {
                Some(("recovery/incomplete", "a state that lacks changes which were on the disk"))
            }
            None if self.all.iter().any(|known| known.position == state.position) => {
                Some(("recovery/differs", "a state that no replay of its changes gives"))
            }
            Some(_) | None => None,
        }
    }
}

/// A process's handle to the earlier states of a store. It decides nothing but events.
#[derive(Clone)]
pub struct History {
    disk: DiskHandle,
    store: Rc<str>,
    states: Rc<RefCell<States>>,
    /// The oldest state that a recovery may give. It is fixed when the handle is made, because another node may go on writing to a
    /// shared store while this one reads it.
    oldest_allowed: StateIndex,
}

impl Disk {
    /// The history of a store on this disk. `None` unless the run checks the rules of storage.
    pub fn history(&self, store: &str) -> Option<History> {
        let DiskKind::Simulated(disk) = &self.0 else { return None };
        disk.checks_rules().then(|| History::new(disk, store, disk.own_states(store)))
    }

    /// Like [`Disk::history`], for a store that several nodes replicate or share.
    pub fn shared_history(&self, store: &str) -> Option<History> {
        let DiskKind::Simulated(disk) = &self.0 else { return None };
        disk.checks_rules().then(|| History::new(disk, store, disk.shared_states(store)))
    }
}

impl History {
    fn new(disk: &DiskHandle, store: &str, states: Rc<RefCell<States>>) -> History {
        let oldest_allowed = states.borrow().oldest_allowed(disk.power_losses());
        History { disk: disk.clone(), store: store.into(), states, oldest_allowed }
    }

    /// Adds a state that the store has reached. A process that has died adds none.
    pub fn record(&self, state: StoreState) {
        if self.disk.checks_rules() {
            self.states.borrow_mut().all.push(state);
        }
    }

    /// The state that was recorded last.
    pub fn latest(&self) -> StateIndex {
        StateIndex(self.states.borrow().all.len().saturating_sub(1))
    }

    /// Declares that a state is in the page cache, which only a power loss can take.
    pub fn mark_written(&self, index: StateIndex) {
        self.states.borrow_mut().written = (self.disk.power_losses(), index);
    }

    /// Declares that a state is synced.
    pub fn mark_durable(&self, index: StateIndex) {
        let mut states = self.states.borrow_mut();
        states.durable = states.durable.max(index);
    }

    /// Checks and records the state that a recovery has rebuilt.
    pub fn check_recovery(&self, state: StoreState) {
        self.check("recovers", state, self.oldest_allowed);
    }

    /// Checks and records the state that a truncation leaves. A recovery may then give any state from that one on, so a store
    /// that declares durable states calls this before it changes its files.
    pub fn check_truncation(&self, state: StoreState) {
        {
            let mut states = self.states.borrow_mut();
            let kept = states.find(state).unwrap_or_default();
            (states.durable, states.written.1) = (states.durable.min(kept), states.written.1.min(kept));
        }
        self.check("truncates", state, StateIndex::default());
    }

    fn check(&self, action: &str, state: StoreState, oldest_allowed: StateIndex) {
        let broken = self.states.borrow().broken_rule(state, oldest_allowed);
        if let Some((rule, description)) = broken {
            self.disk.report(rule, format!("{action} {} to {description}", self.store));
        }
        self.record(state);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broken_rule(states: &States, state: StoreState, power_losses: u32) -> Option<&'static str> {
        states.broken_rule(state, states.oldest_allowed(power_losses)).map(|(rule, _)| rule)
    }

    #[test]
    fn a_recovery_gives_the_written_state_and_after_a_power_loss_at_least_the_durable_one() {
        let all = (0..4).map(StoreState::of).collect();
        let states = States { all, durable: StateIndex(1), written: (0, StateIndex(2)) };
        let (incomplete, differs) = (Some("recovery/incomplete"), Some("recovery/differs"));
        let after = |power_losses| [0, 1, 2, 3, 4].map(|it| broken_rule(&states, StoreState::of(it), power_losses));
        assert_eq!(after(0), [incomplete, incomplete, None, None, differs]);
        assert_eq!(after(1), [incomplete, None, None, None, differs]);
    }

    #[test]
    fn a_state_is_compared_only_with_those_at_its_position() {
        let states = States { all: vec![StoreState::at(5, "a"), StoreState::at(6, "b")], ..States::default() };
        assert_eq!(broken_rule(&states, StoreState::at(5, "a"), 0), None);
        assert_eq!(broken_rule(&states, StoreState::at(5, "b"), 0), Some("recovery/differs"));
        assert_eq!(broken_rule(&states, StoreState::at(7, "b"), 0), None);
    }
}

//! Checks that a store relies only on durable files. A missing sync then fails a run without the power loss that would show it.

use std::cell::RefCell;
use std::rc::Rc;

use sorted::Map;
use trace::{EventId, EventKind, Name};

use super::handle::{DiskHandle, file_name};
use super::tree::Item;
use crate::disk::parent;
use crate::history::States;

/// The earlier states of each store, by its name. See [`crate::History`].
#[derive(Default)]
pub(crate) struct Histories(RefCell<Map<String, Rc<RefCell<States>>>>);

impl Histories {
    fn of(&self, store: &str) -> Rc<RefCell<States>> {
        self.0.borrow_mut().entry(store.to_owned()).or_default().clone()
    }
}

impl DiskHandle {
    pub fn checks_rules(&self) -> bool {
        self.process.world.options.traces_preconditions && !self.process.is_dead()
    }

    pub fn own_states(&self, store: &str) -> Rc<RefCell<States>> {
        self.disk.histories.of(store)
    }

    pub fn shared_states(&self, store: &str) -> Rc<RefCell<States>> {
        self.process.world.shared_histories.of(store)
    }

    pub fn power_losses(&self) -> u32 {
        self.disk.power_losses.get()
    }

    /// A rename can become durable before the file's content does.
    pub fn check_synced(&self, from: &str, to: &str) {
        if self.checks_rules()
            && let Ok(Item::File(file)) = self.disk.root.find(from)
            && file.content.borrow().is_dirty()
        {
            self.report("not-durable", format!("renames {from} to {to} before its content is synced"));
        }
    }

    pub fn check_durable(&self, path: &str, action: &str) {
        if !self.checks_rules() {
            return;
        }
        let name = file_name(path);
        let problem = match (self.disk.root.find(path), self.disk.root.find_directory(parent(path))) {
            (Ok(Item::File(file)), _) if file.content.borrow().is_dirty() => "has content that is not synced",
            (Ok(Item::File(file)), Ok(directory)) if directory.has_durable(name, &file) => return,
            (Ok(_), _) => "has a directory entry that is not synced",
            (Err(_), _) => "does not exist",
        };
        self.report("not-durable", format!("{action}, although {path} {problem}"));
    }

    pub fn report(&self, rule: &str, text: String) {
        if self.checks_rules() {
            let broken = EventKind::StorageRuleBroken { rule: Name::new(rule), text: text.into() };
            self.process.world.record(self.disk.node, EventId::ROOT, broken);
        }
    }
}

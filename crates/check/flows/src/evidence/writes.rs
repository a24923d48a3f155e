//! Lists the writes of one input to servers, stubs and other programs, from which `fate` tells the input's path.

use steps::{Role, StepName};
use trace::Name;

use super::outbox::trail_with_relay;
use super::run::Evidence;
use crate::item::Stamp;

/// A write that has succeeded, or lacks only its response.
pub struct Write<'a> {
    /// The step's index in the log.
    pub index: usize,
    pub name: &'a StepName,
    pub service: &'static str,
    /// The statement or the body of each request in the step.
    pub contents: Vec<&'a [u8]>,
    pub stamp: Stamp,
    pub has_succeeded: bool,
    /// The server with the table or the key, which is empty if the step has no object. `None` for a peer that is no server.
    pub table: Option<(Name, &'a str)>,
}

impl<'a> Evidence<'a> {
    /// The writes with this id, and those of a relay for its row in an outbox.
    pub fn writes(&self, id: &[u8]) -> Vec<Write<'a>> {
        let trail = trail_with_relay(&self.log.steps, self.id(id), &[], &(0..u64::MAX));
        let mut writes = Vec::new();
        for hop in trail.hops().filter(|hop| hop.role() == Role::Write && trail.may_be_permanent(hop)) {
            let Some(peer) = hop.peer() else { continue };
            if self.brokers.contains(&peer) {
                continue;
            }
            let table = hop.name().object().unwrap_or_default();
            writes.push(Write {
                index: hop.index,
                name: hop.name(),
                service: hop.service(),
                contents: hop.items.iter().copied().map(|item| &*item.content).collect(),
                stamp: hop.logged.into(),
                has_succeeded: trail.success(hop).is_some(),
                table: if self.servers.contains(&peer) { Some((peer, table)) } else { None },
            });
        }
        writes
    }

    /// The indexes in the log from which a service works on a later delivery of an input. A delivery may wait in the client until
    /// the earlier one is acknowledged, so that step is listed too.
    pub fn starts_of_repeats(&self, id: &[u8], service: &str) -> Vec<usize> {
        let trail = trail_with_relay(&self.log.steps, self.id(id), &[], &(0..u64::MAX));
        let mut starts = Vec::new();
        for input in trail.hops_of(service).filter(|hop| hop.role() == Role::Input) {
            let Some(earlier) = trail.hops_like(input).rfind(|hop| hop.index < input.index) else { continue };
            starts.push(input.index);
            starts.extend(trail.cover(earlier, Role::Acknowledge).map(|ack| ack.index.max(input.index)));
        }
        starts
    }

    /// Whether a service has synced a file between getting an input and finishing it, as for an inbox in SQLite. Files are not read, so the
    /// input may still be there.
    pub fn has_synced_before_finishing(&self, id: &[u8]) -> bool {
        let trail = trail_with_relay(&self.log.steps, self.id(id), &[], &(0..u64::MAX));
        let Some(input) = trail.hops().rfind(|hop| hop.role() == Role::Input) else { return false };
        let Some(acknowledgement) = trail.cover(input, Role::Acknowledge) else { return false };
        let mut between = self.log.steps[input.index..acknowledgement.index].iter();
        between.any(|logged| logged.step.role == Role::Sync && logged.process == input.logged.process)
    }
}

//! Lists the writes of one input to servers, stubs and other programs, from which `fates` tells the input's path.

use steps::Role;
use trace::Name;

use super::Evidence;
use super::trail::{Hop, Trail};
use crate::item::Stamp;

/// A write that has succeeded, or lacks only its response.
pub struct Write<'a> {
    /// The step's name, such as `UPDATE orders to db`.
    pub name: &'a str,
    pub service: &'static str,
    /// The statement or the body of each request in the step.
    pub contents: Vec<&'a [u8]>,
    pub stamp: Stamp,
    pub has_succeeded: bool,
    /// The server with the table or the key, which is empty if the step's name has none. `None` for a peer that is no server.
    pub table: Option<(Name, &'a str)>,
}

impl<'a> Evidence<'a> {
    /// The writes with this id, and those of a relay for its row in an outbox.
    pub fn writes(&self, id: &[u8]) -> Vec<Write<'a>> {
        let trail = Trail::follow(&self.log.steps, self.id(id), &[], 0..u64::MAX);
        let write = |hop: &Hop<'a>| {
            let peer = hop.peer().filter(|peer| !self.brokers.contains(peer))?;
            let (logged, name) = (hop.logged, hop.logged.step.name.as_str());
            let table = name.rsplit_once(" to ").and_then(|(request, _)| request.split_once(' ')).unwrap_or_default().1;
            (hop.role() == Role::Write && trail.may_be_permanent(hop)).then(|| Write {
                name,
                service: hop.service(),
                contents: hop.items.iter().copied().map(|item| &*item.content).collect(),
                stamp: Stamp { event: logged.event, at: logged.at },
                has_succeeded: trail.success(hop).is_some(),
                table: self.servers.contains(&peer).then_some((peer, table)),
            })
        };
        trail.hops().filter_map(write).collect()
    }
}

//! Finds the links that rest on two counters which only happen to agree, such as the sequences of two tables.

use flows::inventory::{Inventory, ProgramStep};
use steps::Role;

use crate::links::{Link, links};
use crate::plans::{INPUTS_AFTER_ABORTS, first_of_each_kind};
use crate::probes::Varying;
use crate::way::Way;

/// The number of writes that are aborted.
const MAX_ABORTS: usize = 6;

/// One write of each kind, to abort in a further run. Empty if no link rests on a counter.
pub fn writes_to_abort<'a>(ways: &'a [Way<'a>]) -> Vec<&'a ProgramStep> {
    let with_counters =
        ways.iter().filter(|way| links(way, &Varying::default(), &|_| true).iter().any(|link| link.id.is_counter()));
    let mut writes = first_of_each_kind(with_counters.flat_map(|way| way.steps), &[Role::Write]);
    writes.truncate(MAX_ABORTS);
    writes
}

/// Whether the last input of the run with aborts has another number at each end. A service that has not recovered proves nothing.
pub fn have_diverged(link: &Link<'_>, aborted: &Inventory) -> bool {
    let [from, to] = link.ends.map(|(stop, reader)| {
        let place = aborted.places.iter().find(|it| (&it.name, &it.kind) == (&stop.place.name, &stop.place.kind));
        let ids = place.into_iter().flat_map(|place| &place.entries).flat_map(|entry| reader.read(entry));
        ids.filter_map(|id| id.parse::<u64>().ok()).collect::<std::collections::BTreeSet<u64>>()
    });
    link.id.is_counter() && to.len() + INPUTS_AFTER_ABORTS / 2 > from.len() && from.last() != to.last()
}

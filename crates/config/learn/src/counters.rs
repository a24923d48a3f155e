//! Finds the links that rest on two counters which only happen to agree, such as the sequences of two tables.

use flows::inventory::Inventory;
use plan::Plan;
use steps::Role;

use crate::Runner;
use crate::links::{Link, links};
use crate::plans::{INPUTS_AFTER_ABORTS, first_of_each_kind, with_aborts};
use crate::varying::Varying;
use crate::way::Way;

/// The number of writes that are aborted.
const MAX_ABORTS: usize = 6;

/// Makes a run in which one write of each kind is aborted. `None` if no link rests on a counter.
pub fn move_apart(plan: &Plan, ways: &[Way<'_>], runner: &mut dyn Runner) -> Result<Option<Inventory>, String> {
    let with_counters =
        ways.iter().filter(|way| links(way, &Varying::default(), &|_| true).iter().any(|link| link.id.is_counter()));
    let mut writes = first_of_each_kind(with_counters.flat_map(|way| way.steps), &[Role::Write]);
    writes.truncate(MAX_ABORTS);
    if writes.is_empty() {
        return Ok(None);
    }
    Ok(Some(runner.run("moving the counters apart", &with_aborts(plan, &writes))?.inventory))
}

/// Whether the last input of the run with aborts has another number at each end. A service that has not recovered proves nothing.
pub fn have_diverged(link: &Link<'_>, aborted: &Inventory) -> bool {
    let [from, to] = link.ends.map(|(stop, reader)| {
        let ids = aborted.entries_at(stop.place).iter().flat_map(|entry| reader.read(entry));
        ids.filter_map(|id| id.parse::<u64>().ok()).collect::<std::collections::BTreeSet<u64>>()
    });
    link.id.is_counter() && to.len() + INPUTS_AFTER_ABORTS / 2 > from.len() && from.last() != to.last()
}

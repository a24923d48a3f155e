//! Finds the steps with which a relay reads and finishes a message's row in an outbox. They seldom have the message's id.

use steps::{LoggedStep, Role};

use super::trail::{Hop, Trail};
use super::words::{Statement, has_word};

/// The number of equal queries in a row from which a table counts as polled.
const MIN_POLLS: usize = 3;

/// Returns the indexes in `log` of the relay's query, and of its `UPDATE` or `DELETE`.
pub fn relay_steps(log: &[LoggedStep], trail: &Trail<'_>, id: &[u8]) -> Vec<usize> {
    let Some((insert, table)) = trail.hops().find_map(|hop| Some((hop, outbox_of(log, trail, hop, id)?))) else {
        return Vec::new();
    };
    let commit = trail.commit(insert).map_or(insert.index, |commit| commit.index);
    let on_table =
        (commit + 1..log.len()).filter(|index| Statement::of(&log[*index].step).is_some_and(|it| it.table == table));
    let (polls, writes): (Vec<usize>, Vec<usize>) = on_table.partition(|index| log[*index].step.role == Role::Read);
    let is_change = |index: &usize| Statement::of(&log[*index].step).is_some_and(|it| it.changes_rows);
    let changes: Vec<usize> = writes.into_iter().filter(is_change).collect();
    // The relay's first step that has the id is a publish, or the change itself.
    let is_by_relay =
        |hop: &&Hop| hop.role() == Role::Write && (hop.peer() != insert.peer() || changes.contains(&hop.index));
    let known = trail.hops().filter(|hop| hop.index > commit).find(is_by_relay);
    let nearest = |indexes: &[usize]| match known {
        Some(known) => {
            indexes.iter().copied().rfind(|it| *it < known.index && log[*it].process == known.logged.process)
        }
        None => indexes.first().copied(),
    };
    let Some(poll) = nearest(&polls) else {
        // A statement with RETURNING both reads and changes the rows.
        return nearest(&changes).filter(|_| polls.is_empty()).into_iter().collect();
    };
    if trail.hops().any(|hop| changes.contains(&hop.index)) {
        return vec![poll];
    }
    let is_own = |index: &usize| *index > poll && log[*index].process == log[poll].process;
    let next_poll = polls.iter().copied().find(is_own).unwrap_or(log.len());
    [poll].into_iter().chain(changes.iter().copied().rfind(|index| is_own(index) && *index < next_poll)).collect()
}

/// Returns the hop's table, if the hop is a lasting insert into an outbox.
fn outbox_of<'a>(log: &[LoggedStep], trail: &Trail<'a>, hop: &Hop<'a>, id: &[u8]) -> Option<String> {
    let is_insert = hop.role() == Role::Write && trail.may_be_permanent(hop);
    let Statement { table, .. } = hop.statement().filter(|it| is_insert && !it.changes_rows)?;
    let is_read =
        |it: &&LoggedStep| it.step.role == Role::Read && Statement::of(&it.step).is_some_and(|it| it.table == table);
    let reads = log[hop.index..].iter().filter(is_read).filter_map(|it| Some(&it.step.items.first()?.content));
    let reads: Vec<_> = reads.take(MIN_POLLS).collect();
    let is_polled = reads.len() == MIN_POLLS && reads.iter().all(|it| *it == reads[0] && !has_word(it, id));
    (table.contains("outbox") || is_polled).then_some(table)
}

//! Finds the steps with which a relay reads and finishes a message's row in an outbox. They seldom have the message's id.

use std::ops::Range;

use steps::{LoggedStep, Role};

use super::statement::{Statement, names_outbox};
use super::trail::{Hop, Trail};
use crate::ids::{Id, has_word};

/// The number of equal queries in a row from which a table counts as polled.
const MIN_POLLS: usize = 3;

/// Follows a message as [`Trail::select`] does, and through the relay of its outbox.
pub fn trail_with_relay<'a>(log: &'a [LoggedStep], id: Id<'_>, bodies: &[u64], window: &Range<u64>) -> Trail<'a> {
    let trail = Trail::select(log, id, bodies, window, &[]);
    let relay_steps = relay_steps(log, &trail, id.text);
    if relay_steps.is_empty() { trail } else { Trail::select(log, id, bodies, window, &relay_steps) }
}

/// The indexes in the log of the steps on an outbox.
#[derive(Default)]
struct OutboxSteps {
    polls: Vec<usize>,
    changes: Vec<usize>,
}

impl OutboxSteps {
    fn after(log: &[LoggedStep], commit: usize, table: &str) -> OutboxSteps {
        let mut steps = OutboxSteps::default();
        for (index, logged) in log.iter().enumerate().skip(commit + 1) {
            let Some(statement) = Statement::of(&logged.step.name) else { continue };
            if statement.table != table {
                continue;
            }
            if logged.step.role == Role::Read {
                steps.polls.push(index);
            } else if statement.changes_rows {
                steps.changes.push(index);
            }
        }
        steps
    }
}

/// Returns the indexes in `log` of the relay's query, and of its `UPDATE` or `DELETE`.
fn relay_steps(log: &[LoggedStep], trail: &Trail<'_>, id: &[u8]) -> Vec<usize> {
    let Some((insert, table)) = trail.hops().find_map(|hop| Some((hop, outbox_of(log, trail, hop, id)?))) else {
        return Vec::new();
    };
    let commit = trail.commit(insert).unwrap_or(insert).index;
    let OutboxSteps { polls, changes } = OutboxSteps::after(log, commit, &table);
    // The relay's first step that has the id is a publish, or the change itself.
    let is_by_relay =
        |hop: &Hop| hop.role() == Role::Write && (hop.peer() != insert.peer() || changes.contains(&hop.index));
    let first_with_id = trail.hops().find(|hop| hop.index > commit && is_by_relay(hop));
    if polls.is_empty() {
        // A statement with RETURNING both reads and changes the rows.
        return Vec::from_iter(leading_to(log, &changes, first_with_id));
    }
    let Some(poll) = leading_to(log, &polls, first_with_id) else { return Vec::new() };
    if trail.hops().any(|hop| changes.contains(&hop.index)) {
        return vec![poll];
    }
    let follows_poll = |index: usize| index > poll && log[index].process == log[poll].process;
    let next_poll = polls.iter().copied().find(|index| follows_poll(*index)).unwrap_or(log.len());
    match changes.iter().copied().rfind(|index| follows_poll(*index) && *index < next_poll) {
        Some(change) => vec![poll, change],
        None => vec![poll],
    }
}

/// The last of these steps that the process of `hop` made before it. Without a hop, the first of them.
fn leading_to(log: &[LoggedStep], indexes: &[usize], hop: Option<&Hop<'_>>) -> Option<usize> {
    let Some(hop) = hop else { return indexes.first().copied() };
    indexes.iter().copied().rfind(|index| *index < hop.index && log[*index].process == hop.logged.process)
}

/// Returns the hop's table, if the hop is a lasting insert into an outbox.
fn outbox_of<'a>(log: &[LoggedStep], trail: &Trail<'a>, hop: &Hop<'a>, id: &[u8]) -> Option<String> {
    if hop.role() != Role::Write || !trail.may_be_permanent(hop) {
        return None;
    }
    let Statement { changes_rows, table } = hop.statement()?;
    if changes_rows {
        return None;
    }
    if names_outbox(&table) || is_polled(&log[hop.index..], &table, id) { Some(table) } else { None }
}

/// Whether the first queries of the table are equal, and do not have the id.
fn is_polled(steps: &[LoggedStep], table: &str, id: &[u8]) -> bool {
    let reads = steps
        .iter()
        .filter(|logged| logged.step.role == Role::Read && Statement::is_on_table(&logged.step.name, table));
    let queries: Vec<_> = reads.filter_map(|read| read.step.items.first()).take(MIN_POLLS).collect();
    queries.len() == MIN_POLLS
        && queries.iter().all(|query| query.content == queries[0].content && !has_word(&query.content, id))
}

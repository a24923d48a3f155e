//! Gives a write to a server a cell without a result if its error cannot be injected. A real server can refuse any write.

use results::crash_points::{Cell, Failure, Outcome, Row};
use steps::Role as StepRole;

use crate::base_run::BaseRun;
use crate::filter::Filter;

/// Adds that cell to a row whose step is one of these runs, unless the row has a trial with an error.
pub fn mark(row: &mut Row, base_runs: &[BaseRun], filter: &Filter) {
    if row.cells.contains_key(&Failure::Error) || !filter.has_cell(row, Failure::Error) {
        return;
    }
    let server = base_runs.iter().find_map(|base| {
        let kind = base.kind(&row.service, &row.step)?;
        if kind.role != StepRole::Write || kind.is_refusable || kind.cannot_fail {
            return None;
        }
        base.plan.server(kind.occurrences.first()?.peer.as_deref()?)
    });
    let Some(server) = server else { return };
    let reason = format!(
        "Odradek cannot make {} refuse this write, so a service that ignores its error would pass. \
         \"Error responses\" in the manual's reference of faults lists the writes that it can refuse",
        server.name
    );
    row.cells.insert(Failure::Error, Cell { outcome: Outcome::NotReached, reason: Some(reason), ..Cell::default() });
}

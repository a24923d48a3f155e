//! Lists the rows and cells of the first round, and orders the cells by their chance to find a bug.

use std::collections::{BTreeMap, BTreeSet};

use results::crash_points::{Failure, Load, Row};
use steps::{Role as StepRole, StepKind};

use crate::base_run::{BaseRun, row_of};
use crate::base_runs::BaseRuns;
use crate::faults::{group_of, rank};
use crate::filter::Filter;
use crate::runs::Trials;

/// The number of places in [`Failure::ALL`] that a cell loses for each likelier step of its service. So a cheap failure reaches its
/// second step before a costly one has had its first, but no service or failure waits for all cells of another.
const STEP_PENALTY: usize = 7;

impl BaseRuns {
    /// The rows of each service: the steps of its work, and then those of its start.
    pub fn rows(&self) -> Vec<Row> {
        let at_start = self.with_restart.iter().flat_map(|(service, base_run)| {
            base_run
                .rows()
                .into_iter()
                .filter(move |(kind, _)| kind.service == *service && kind.role == StepRole::Control)
        });
        let mut rows: Vec<Row> = Vec::new();
        for (kind, position) in self.as_written.iter().flat_map(BaseRun::rows).chain(at_start) {
            let row = row_of(kind, position, None);
            if !rows.iter().any(|known| known.is_same(&row)) {
                rows.push(row);
            }
        }
        rows.sort_by_key(|row| self.as_written[0].plan.programs().position(|it| it.service == row.service));
        rows
    }

    /// The kind of a row's step, unless only a restart shows it.
    fn usual_kind(&self, row: &Row) -> Option<&StepKind> {
        self.as_written.iter().find_map(|it| it.kind(&row.service, &row.step))
    }

    /// The trials of each cell that applies, the likeliest cell first.
    pub fn cells(&self, rows: &[Row], filter: &Filter) -> Vec<Trials<'_>> {
        let mut cells = Vec::new();
        for (place, failure) in Failure::ALL.into_iter().enumerate().filter(|(_, it)| filter.has_failure(*it)) {
            let mut ranked: Vec<_> =
                rows.iter().enumerate().map(|(index, row)| (index, row, self.usual_kind(row))).collect();
            ranked.sort_by_key(|(.., kind)| rank(failure, kind.map_or(StepRole::Control, |kind| kind.role)));
            let (mut likelier, mut peers) = (BTreeMap::<&str, usize>::new(), BTreeSet::new());
            for (index, row, kind) in ranked {
                let Some(mut trials) = self.trials(index, row, failure).filter(|_| filter.has_cell(row, failure))
                else {
                    continue;
                };
                let peer = kind
                    .and_then(|it| it.occurrences[0].peer.as_ref())
                    .map(|it| group_of(&self.as_written[0].plan, it));
                trials.is_first_for_peer = peers.insert((&row.service, peer));
                if trials.is_first_for_peer || !failure.is_once_for_each_peer() {
                    let count = likelier.entry(&row.service).or_default();
                    cells.push((place + STEP_PENALTY * *count, trials));
                    *count += 1;
                }
            }
        }
        cells.sort_by_key(|(place, _)| *place);
        cells.into_iter().map(|(_, trials)| trials).collect()
    }

    fn trials(&self, index: usize, row: &Row, failure: Failure) -> Option<Trials<'_>> {
        if self.usual_kind(row).is_none() {
            let restart = self.with_restart.get(&row.service).filter(|_| failure.applies_to_start());
            return Trials::new(index, row, failure, restart);
        }
        let with_two = self.with_second_instance.get(&row.service).into_iter().flatten();
        let has_two = self.as_written[0].plan.first_nodes(&row.service).len() > 1;
        let as_written = || Trials::new(index, row, failure, &self.as_written);
        match failure {
            Failure::Pause | Failure::InputTwice => Trials::new(index, row, failure, with_two).or_else(as_written),
            // The other instance overtakes with the next input.
            Failure::Late => Trials::new(
                index,
                row,
                failure,
                self.as_written.iter().chain(with_two.filter(|it| it.load == Load::Single)),
            ),
            Failure::Rebalance if !has_two && !self.with_second_instance.contains_key(&row.service) => None,
            _ => as_written(),
        }
    }
}

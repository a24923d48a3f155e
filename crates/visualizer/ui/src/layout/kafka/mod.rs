//! The layouts that only Kafka needs: partition logs and health, leaders, ISRs, controllers, consumer groups and
//! transactions.

pub(super) mod controllers;
pub(super) mod groups;
pub(super) mod health;
pub(super) mod logs;
pub(super) mod partitions;
mod result;
pub(super) mod rows;
pub(super) mod subject;
pub(super) mod transactions;
mod waits;

#[cfg(test)]
mod tests;

use super::{Layouts, map};

pub(crate) const LAYOUTS: Layouts = Layouts {
    obstacle_of_wait: waits::obstacle,
    node_role: map::content::kafka::node_role,
    node_trouble: |_, _| None,
    node_facts: subject::broker_facts,
    exchanges: |_| Vec::new(),
    has_binding_keys: false,
    replicates: true,
    queue_facts: |_, _, _| Vec::new(),
    queue_leaders: |_, history| &history.leaders,
    queue_rows: |_, _, _| Vec::new(),
    overview_rows: rows::overview,
    contents: super::topics::kafka::CONTENTS,
    result_rows: result::rows,
    count_names: |_, _, counts_in| result::count_names(counts_in),
};

//! The layouts that only ActiveMQ needs: the primary, its standbys, and the store with its lock.

mod rows;
mod subject;

use super::{Layouts, map, queue};

pub(crate) const LAYOUTS: Layouts = Layouts {
    obstacle_of_wait: queue::table::obstacle_of_wait,
    node_role: subject::node_role,
    node_trouble: subject::node_trouble,
    node_facts: subject::node_facts,
    exchanges: |model| map::content::queue::exchanges(model, |_| "topic"),
    has_binding_keys: false,
    replicates: false,
    queue_facts: |state, name, _| subject::queue_facts(state, name),
    queue_leaders: |queues, _| &queues.primaries,
    queue_rows: |model, _, lanes| rows::full(model, lanes),
    overview_rows: |model, view, _| (rows::overview(model, view), 0),
    contents: super::topics::queue::CONTENTS,
    result_rows: queue::subject::result_rows,
    count_names: |model, service, _| queue::subject::count_names(model, service),
};

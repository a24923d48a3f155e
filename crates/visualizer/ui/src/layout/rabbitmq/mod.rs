//! The layouts that only RabbitMQ needs: the members and leaders of queues, alarms, and the metadata store.

mod rows;
mod subject;

use plan::ExchangeType;

use super::{Layouts, map, queue};

pub(crate) const LAYOUTS: Layouts = Layouts {
    obstacle_of_wait: queue::table::obstacle_of_wait,
    node_role: subject::node_role,
    node_trouble: subject::node_trouble,
    node_facts: subject::node_facts,
    exchanges: |model| map::content::queue::exchanges(model, |kind| kind.map_or("exchange", ExchangeType::name)),
    has_binding_keys: true,
    replicates: true,
    queue_facts: |_, _, queue| subject::queue_facts(queue),
    queue_leaders: |_, history| &history.leaders,
    queue_rows: rows::full,
    overview_rows: rows::overview,
    contents: super::topics::queue::CONTENTS,
    result_rows: queue::subject::result_rows,
    count_names: |model, service, _| queue::subject::count_names(model, service),
};

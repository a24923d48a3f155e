//! Reads the cluster of a RabbitMQ scenario, and checks its queues against the broker's rules.

use plan::rabbitmq::VERSIONS;
use plan::tables::cluster::rabbitmq;
use plan::tables::queue::topology::rabbitmq_queue;
use plan::{Cluster, Problem, Queue, QueueType, Queueing};

use super::{arguments, definitions};
use crate::read::dialect::Deployment;
use crate::read::reader::Reader;
use crate::syntax::document::Node;
use crate::systems::queue::read::{clients, cluster, draws_topology, topology};
use crate::table::Table;
use crate::table::values::Read;

/// Reads `[cluster]`, the queues with their routes, and the services, in the order in which they refer to each other.
pub(crate) fn deployment(reader: &mut Reader, root: &mut Table<'_>) -> Deployment {
    let default_brokers = draws_topology(root).then_some(3);
    let mut table = root.table("cluster", &mut reader.report).expect("the table names the system");
    let mut queueing = Queueing { version: version(reader, &mut table).to_owned(), ..Queueing::default() };
    let is_version_3 = queueing.is_rabbitmq_3();
    reader.names.has_metadata_leader = !is_version_3;
    let source = definitions::read(reader, &mut table, queueing.rabbitmq_version());
    let machines = cluster(reader, table, default_brokers);
    let (definitions, span) = definitions::declare(reader, root, source, &machines, queueing.rabbitmq_version());
    queueing.exchanges = topology::exchanges(reader, root);
    queueing.queues = topology::queues(reader, root, &|reader, table, queue| {
        check_type(reader, table, queue, is_version_3);
        if let Some(given) = table.table(rabbitmq_queue::ARGUMENTS, &mut reader.report) {
            queue.arguments = arguments::read(given.all(), queue.queue_type, is_version_3, &mut reader.report);
            for entry in given.all() {
                reader.record_location(format!("queue.{}.arguments.{}", queue.name, entry.key), entry.item.span);
            }
        }
    });
    queueing.bindings = topology::bindings(reader, root);
    let (producers, consumers) = clients::services(reader, root, &queueing);
    definitions::check_tables(reader, span, &definitions, &queueing, &consumers);
    Deployment { cluster: Some(Cluster::RabbitMq { machines, queueing, definitions }), producers, consumers }
}

fn version(reader: &mut Reader, cluster: &mut Table<'_>) -> &'static str {
    let given = cluster.entry(rabbitmq::VERSION).and_then(|entry| {
        let text = match entry.item.node {
            // Without quotes, as in `--set cluster.version=3.10`, TOML reads 3.10 as the number 3.1.
            Node::Decimal(3.1) => VERSIONS[1].to_owned(),
            Node::Decimal(number) => number.to_string(),
            _ => String::read(&entry.item, &mut reader.report)?,
        };
        let known = VERSIONS.into_iter().find(|version| *version == text);
        let problem = || {
            let help = format!("write \"{}\" or \"{}\"", VERSIONS[0], VERSIONS[1]);
            Problem::with_help(format!("unknown version `{text}`"), help)
        };
        reader.report.check(entry.item.span, known.ok_or_else(problem))
    });
    given.unwrap_or(VERSIONS[0])
}

/// Reports the properties that RabbitMQ does not have for this type of queue.
fn check_type(reader: &mut Reader, table: &Table<'_>, queue: &Queue, is_version_3: bool) {
    if queue.queue_type == QueueType::Mirrored && !is_version_3 {
        let help = "write type = \"quorum\", or version = \"3.10\" in [cluster]";
        reader.report.error(
            table.value_span(rabbitmq_queue::TYPE),
            Problem::with_help("RabbitMQ 4 has no mirrored queues", help),
        );
    }
    let (key, property) = match queue.queue_type {
        QueueType::Quorum | QueueType::Mirrored if queue.exclusive => (rabbitmq_queue::EXCLUSIVE.name(), "exclusive"),
        QueueType::Quorum if !queue.durable => (rabbitmq_queue::DURABLE.name(), "transient"),
        QueueType::Quorum if queue.auto_delete => (rabbitmq_queue::AUTO_DELETE.name(), "auto-delete"),
        _ => return,
    };
    let message = format!("a {} queue cannot be {property}", queue.queue_type.name());
    reader.report.error(table.value_span(key), Problem::with_help(message, "write type = \"classic\""));
}

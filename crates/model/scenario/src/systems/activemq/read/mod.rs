//! Reads the cluster, the queues and the topics of an ActiveMQ scenario.

mod clients;

use plan::diagnostic::unknown;
use plan::settings::activemq::BROKER_NAME_BYTES;
use plan::tables::activemq::VERSION;
use plan::tables::activemq::subscriptions::shared_queue;
use plan::tables::cluster;
use plan::tables::queue::topology::{activemq_topic, queue};
use plan::{Cluster, DEAD_LETTER_QUEUE, Exchange, ExchangeType, Machines, Problem, Queueing, STORE_NODE};

use crate::names::rules::check_queue_name;
use crate::read::config::setting_span;
use crate::read::dialect::Deployment;
use crate::read::reader::Reader;
use crate::syntax::span::Span;
use crate::systems::queue::read::topology::tables;
use crate::table::Table;
use crate::table::values::Spanned;

/// Reads `[cluster]`, the queues, the topics and the services. [`Plan::derive_routes`](plan::Plan::derive_routes)
/// completes them.
pub(crate) fn deployment(reader: &mut Reader, root: &mut Table<'_>) -> Deployment {
    let default_brokers = crate::systems::queue::read::draws_topology(root).then_some(2);
    let table = root.table("cluster", &mut reader.report).expect("the table names the system");
    let span = setting_span(&table, cluster::keys::CONFIG, "brokerName");
    let machines = crate::systems::queue::read::cluster(reader, table, default_brokers);
    reader.report.check(span, check_broker_names(&machines));
    let mut queueing = Queueing { version: VERSION.into(), ..Queueing::default() };
    for mut table in tables(reader, root, "queue") {
        let mut queue = shared_queue(String::new());
        reader.fields(&mut table, &mut queue);
        if let Some(name) = table.given(queue::NAME, &queue.name) {
            declare_destination(reader, "queue", name);
            queueing.queues.push(queue);
        }
        table.finish(&mut reader.report);
    }
    reader.names.queues.insert(DEAD_LETTER_QUEUE.into());
    for mut table in tables(reader, root, "topic") {
        let topic = Exchange { exchange_type: ExchangeType::Fanout, ..reader.section(&mut table) };
        if let Some(name) = table.given(activemq_topic::NAME, &topic.name) {
            declare_destination(reader, "topic", name);
            queueing.exchanges.push(topic);
        }
        table.finish(&mut reader.report);
    }
    let (producers, consumers) = clients::services(reader, root);
    Deployment { cluster: Some(Cluster::ActiveMq { machines, queueing }), producers, consumers }
}

fn check_broker_names(cluster: &Machines) -> Result<(), Problem> {
    let mut names = (1..=cluster.brokers).filter_map(|id| cluster.broker_config(id).text("brokerName"));
    match names.all(|name| (1..=BROKER_NAME_BYTES).contains(&name.len())) {
        true => Ok(()),
        false => Err(Problem::new(format!("`brokerName` must have 1 to {BROKER_NAME_BYTES} bytes"))),
    }
}

/// Declares the name of a `[[queue]]` or a `[[topic]]`.
fn declare_destination(reader: &mut Reader, kind: &str, Spanned { value: name, span }: Spanned<String>) {
    let result = check_destination(reader, kind, &name);
    reader.report.check(span, result);
    reader.record_location(format!("{kind}.{name}"), span);
    if kind == "queue" {
        reader.names.queues.insert(name);
    } else if !reader.names.queues.contains(&name) {
        // Otherwise the name stays the queue's, so that its users get no errors of their own.
        reader.names.topics.insert(name, 0);
    }
}

/// Accepts each text that `ActiveMQDestination.createDestination` takes for the whole name of one destination.
pub(super) fn check_destination_name(name: &str) -> Result<(), Problem> {
    /// The limit of the built-in broker. The original has none of its own.
    const MAX_BYTES: usize = 1024;
    const PREFIXES: [&str; 4] = ["queue://", "topic://", "temp-queue://", "temp-topic://"];
    check_queue_name(name, MAX_BYTES)?;
    let invalid = |help: String| Err(Problem::with_help(format!("invalid name `{name}`"), help));
    if name.contains(['*', '>', ',']) {
        let message = "a scenario cannot use wildcards or composite destinations";
        Err(Problem::with_help(message, "write one table for each name"))
    } else if name.contains('?') {
        invalid("ActiveMQ reads `?` as the start of a destination's options: leave them out".into())
    } else if name.trim_matches(' ') != name {
        invalid("ActiveMQ removes the spaces around a name: leave them out".into())
    } else if let Some(prefix) = PREFIXES.iter().find(|prefix| name.starts_with(**prefix)) {
        invalid(format!("`{prefix}` is not part of the name: leave it out"))
    } else {
        Ok(())
    }
}

fn check_destination(reader: &Reader, kind: &str, name: &str) -> Result<(), Problem> {
    check_destination_name(name)?;
    let is_queue = reader.names.queues.contains(name);
    if kind == "topic" && name.starts_with("ActiveMQ.Advisory.") {
        Err(Problem::with_help("advisory topics are not simulated", "choose another name"))
    } else if kind == "topic" && is_queue {
        let help = "choose another name, since conditions and reports use the name alone";
        Err(Problem::with_help(format!("`{name}` is the name of a queue too"), help))
    } else if is_queue || reader.names.topics.contains_key(name) {
        Err(Problem::new(format!("duplicate {kind} `{name}`")))
    } else {
        Ok(())
    }
}

/// Checks the machines that settle heals: the store and at least one broker.
pub(crate) fn check_core(reader: &mut Reader, span: Span, names: &[String]) {
    let brokers = (1..=reader.names.brokers).map(|id| format!("broker-{id}"));
    let known: Vec<String> = brokers.chain([STORE_NODE.into()]).collect();
    for name in names.iter().filter(|name| !known.contains(name)) {
        reader.report.error(span, unknown("machine", name, known.iter().map(String::as_str)));
    }
    if !names.iter().any(|name| name == STORE_NODE) || names.iter().all(|name| name == STORE_NODE) {
        let help = format!("the cluster cannot recover without them: write core = [\"broker-1\", \"{STORE_NODE}\"]");
        reader.report.error(span, Problem::with_help("the core must have the store and a broker", help));
    }
}

//! Lists what was understood of a cluster.

use deployment::Origin;
use deployment::rabbitmq::{Cluster, Consumer, Publisher, Queue, QueueType};

use super::{queue, storage};
use crate::queues::{counted, subject};
use crate::subject::{Describe, Simulate};
use crate::{Assumed, ClusterSummary, Statement};

/// The number of statements after which further queues are only counted.
const MAX_STATEMENTS: usize = 32;
/// The number of publishers, and of consumers, that are listed.
const MAX_CLIENTS: usize = 4;

impl Describe for Cluster {
    fn summary(&self) -> ClusterSummary {
        ClusterSummary {
            system: "rabbitmq",
            version: self.version.value.clone(),
            brokers: self.nodes.value,
            controllers: 0,
            zookeepers: 0,
            topics: self.queues.len() as u32,
        }
    }

    fn statements(&self) -> Vec<Statement> {
        let mut statements = vec![
            statement("nodes", counted(self.nodes.value, "node"), &self.nodes.origin),
            statement("nodes", format!("data: {}", storage::place(self.storage.value)), &self.storage.origin),
            statement("version", format!("RabbitMQ {}", self.version.value), &self.version.origin),
        ];
        for (name, entry) in &self.settings.entries {
            statements.push(statement("settings", format!("{name} = {}", entry.value), &entry.origin));
        }
        let mut rows = self.rows();
        rows.dedup_by(|one, other| one.topics == other.topics);
        for (index, row) in rows.iter().enumerate() {
            let first = queue(self, &row.topics[0]);
            if statements.len() >= MAX_STATEMENTS {
                let rest: u64 = rows[index..].iter().map(|row| row.topics.len() as u64).sum();
                statements.push(statement("queues", counted(rest, "more queue"), &first.origin));
                break;
            }
            statements.extend(describe_queue(self, first, &subject(&row.topics)));
        }
        statements.extend(self.publishers.iter().take(MAX_CLIENTS).flat_map(describe_publisher));
        statements.extend(self.consumers.iter().take(MAX_CLIENTS).flat_map(describe_consumer));
        let publishers = self.publishers.iter().skip(MAX_CLIENTS).map(|it| &it.origin);
        let rest: Vec<_> = publishers.chain(self.consumers.iter().skip(MAX_CLIENTS).map(|it| &it.origin)).collect();
        statements
            .extend(rest.first().map(|origin| statement("clients", counted(rest.len() as u64, "more client"), origin)));
        for assumed in self.assumed() {
            let (text, client) = match assumed {
                Assumed::Producers => (ASSUMED_PUBLISHERS, "a publisher"),
                Assumed::Consumers if self.consumers.is_empty() => (ASSUMED_CONSUMERS, "a consumer"),
                Assumed::Consumers => (ASSUMED_CONSUMERS, "the consumers of some queues"),
                _ => continue,
            };
            statements.push(statement("clients", text.into(), &Origin::Assumed(format!("no file describes {client}"))));
        }
        statements
    }

    fn assumed(&self) -> Vec<Assumed> {
        // A file that gives the storage runs the nodes, even if it does not show that they form one cluster.
        let has_no_nodes = matches!(self.nodes.origin, Origin::Assumed(_)) && !storage::is_known(self);
        let rows = self.rows();
        let lacks_consumer =
            rows.iter().any(|row| row.consumer.is_none() && !queue(self, &row.topics[0]).holds_dead_letters);
        let parts = [
            (has_no_nodes, Assumed::Brokers),
            (self.queues.iter().any(|queue| matches!(queue.origin, Origin::Assumed(_))), Assumed::Topics),
            (self.publishers.is_empty(), Assumed::Producers),
            (lacks_consumer, Assumed::Consumers),
        ];
        parts.into_iter().filter_map(|(is_assumed, part)| is_assumed.then_some(part)).collect()
    }
}

const ASSUMED_PUBLISHERS: &str =
    "publishers use confirms and persistent messages, resend after a nack, and do not set mandatory";
const ASSUMED_CONSUMERS: &str =
    "consumers have a prefetch of 10, acknowledge after processing, and requeue after an error";

fn describe_publisher(Publisher { name, confirms, persistent, .. }: &Publisher) -> [Statement; 2] {
    let confirmation = if confirms.value { "with" } else { "without" };
    let mode = if persistent.value { "persistent" } else { "transient" };
    [
        statement("clients", format!("{name} publishes {confirmation} confirms"), &confirms.origin),
        statement("clients", format!("{name} publishes {mode} messages"), &persistent.origin),
    ]
}

fn describe_consumer(Consumer { name, queues, auto_ack, prefetch, requeues, .. }: &Consumer) -> Vec<Statement> {
    let source = if queues.is_empty() { "all queues".to_owned() } else { subject(queues) };
    let line = |text: String, origin| statement("clients", format!("{name} {text}"), origin);
    if auto_ack.value {
        return vec![line(format!("reads {source} without acknowledgements"), &auto_ack.origin)];
    }
    let limit = if prefetch.value == 0 { "no limit".to_owned() } else { prefetch.value.to_string() };
    let reaction = if requeues.value { "requeues" } else { "rejects" };
    vec![
        line(format!("reads {source}, and acknowledges after processing"), &auto_ack.origin),
        line(format!("has a prefetch of {limit}"), &prefetch.origin),
        line(format!("{reaction} a message after an error"), &requeues.origin),
    ]
}

fn statement(section: &'static str, text: String, origin: &Origin) -> Statement {
    Statement { section, text, origin: origin.clone() }
}

fn describe_queue(cluster: &Cluster, queue: &Queue, subject: &str) -> Vec<Statement> {
    let copies = cluster.copies(queue);
    let mut text = match queue.kind.value {
        QueueType::Classic => format!("{subject}: classic, 1 copy"),
        QueueType::Mirrored => format!("{subject}: classic, {}", counted(copies - 1, "mirror")),
        QueueType::Quorum => format!("{subject}: quorum, {}, majority {}", counted(copies, "member"), copies / 2 + 1),
    };
    if !queue.durable.value {
        text += ", transient";
    }
    if queue.auto_delete.value {
        text += ", auto-delete";
    }
    let mut statements = vec![statement("queues", text, &queue.origin)];
    let mut add =
        |text: String, origin| statements.push(statement("queues", format!("{}: {text}", queue.label), origin));
    if let Some(policy) = &queue.policy {
        add(format!("the policy {} applies", policy.value), &policy.origin);
    }
    for (argument, entry) in &queue.arguments.entries {
        match (argument.trim_start_matches("x-"), queue.dead_letter_queue) {
            ("quorum-initial-group-size" | "dead-letter-routing-key", _) => {}
            ("dead-letter-exchange", None) => add("dead letters reach no other queue".into(), &entry.origin),
            ("dead-letter-exchange", Some(target)) => {
                add(format!("dead letters go to {}", cluster.queues[target].label), &entry.origin);
            }
            (name, _) => add(format!("{name} {}", entry.value), &entry.origin),
        }
    }
    statements
}

//! Lists what was understood of a cluster.

use deployment::Origin;
use deployment::rabbitmq::{Cluster, Queue, QueueType};

use super::{counted, queue, subject};
use crate::subject::{Describe, Simulate};
use crate::{ClusterSummary, Statement};

/// The number of statements after which further queues are only counted.
const MAX_STATEMENTS: usize = 32;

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
            statement("version", format!("RabbitMQ {}", self.version.value), &self.version.origin),
        ];
        for (name, entry) in &self.settings.entries {
            statements.push(statement("settings", format!("{name} = {}", entry.value), &entry.origin));
        }
        let rows = self.rows();
        for (index, row) in rows.iter().enumerate() {
            let first = queue(self, &row.topics[0]);
            if statements.len() >= MAX_STATEMENTS {
                let rest: u64 = rows[index..].iter().map(|row| row.topics.len() as u64).sum();
                statements.push(statement("queues", counted(rest, "more queue"), &first.origin));
                break;
            }
            statements.extend(describe_queue(self, first, &subject(&row.topics)));
        }
        let assumed = Origin::Assumed("no file describes a client".into());
        let clients = [
            "publishers use confirms and persistent messages, resend after a nack, and do not set mandatory",
            "consumers have a prefetch of 10, acknowledge after processing, and requeue after an error",
        ];
        statements.extend(clients.map(|text| statement("clients", text.into(), &assumed)));
        statements
    }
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

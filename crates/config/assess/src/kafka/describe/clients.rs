//! Describes the producers and consumers with the settings that take effect.

use deployment::kafka::{Client, Cluster};
use deployment::{Origin, Sourced};
use plan::{ClientLibrary, Scope};

use super::{Line, group_by};
use crate::kafka::effective::{client_setting, idempotence, is_transactional, number};
use crate::kafka::text::{count, duration, list};

/// The greatest number of clients whose settings get a line for each origin.
const MAX_DETAILED: usize = 4;
/// The greatest number of producers, and of consumers, that are listed.
const MAX_LISTED: usize = 8;

type DescribeClient = fn(&Client) -> Vec<Sourced<String>>;

pub(super) fn describe(cluster: &Cluster) -> Vec<Line> {
    let is_detailed = cluster.producers.len() + cluster.consumers.len() <= MAX_DETAILED;
    let kinds: [(&str, &[Client], DescribeClient); 2] =
        [("producer", &cluster.producers, producer_settings), ("consumer", &cluster.consumers, consumer_settings)];
    let mut lines = Vec::new();
    for (kind, clients, facts) in kinds {
        if clients.is_empty() {
            let text = format!("{kind}s with the defaults of their library");
            lines.push((text, Origin::Assumed(format!("no file describes a {kind}"))));
        }
        for client in clients.iter().take(MAX_LISTED) {
            let subject = format!("{kind} {}", client.name);
            let join = |facts: &[Sourced<String>]| facts.iter().map(|it| &*it.value).collect::<Vec<_>>().join(", ");
            let facts = [vec![usage(client)], facts(client)].concat();
            if is_detailed {
                let groups = group_by(facts, |fact| fact.origin.to_string());
                lines.extend(
                    groups.iter().map(|facts| (format!("{subject}: {}", join(facts)), facts[0].origin.clone())),
                );
            } else {
                lines.push((format!("{subject}: {}", join(&facts)), client.origin.clone()));
            }
        }
        if let Some(next) = clients.get(MAX_LISTED) {
            lines.push((count(clients.len() - MAX_LISTED, &format!("more {kind}")), next.origin.clone()));
        }
    }
    lines
}

/// The library and the topics.
fn usage(client: &Client) -> Sourced<String> {
    let topics = if client.topics.is_empty() { "all topics".to_owned() } else { list(&client.topics) };
    client.library.clone().map(|library| {
        let library = match library {
            ClientLibrary::Java => "Java",
            ClientLibrary::Java3 => "Java 3.x",
            ClientLibrary::Java4 => "Java 4.x",
            ClientLibrary::Librdkafka => "librdkafka",
        };
        format!("{library} client for {topics}")
    })
}

fn producer_settings(producer: &Client) -> Vec<Sourced<String>> {
    let value = |name| client_setting(producer, Scope::Producer, name);
    let kind = |is_idempotent| match (is_transactional(producer), is_idempotent) {
        (true, _) => "transactional",
        (false, true) => "idempotent",
        (false, false) => "not idempotent",
    };
    let retries = |retries| {
        if retries >= i64::from(i32::MAX) { "unlimited retries".into() } else { format!("retries={retries}") }
    };
    vec![
        value("acks").map(|acks| format!("acks={acks}")),
        idempotence(producer).map(|is_idempotent| kind(is_idempotent).to_owned()),
        number(value("retries")).map(retries),
        value("batch.size").map(|size| format!("batch.size={size}")),
        number(value("delivery.timeout.ms")).map(|millis| format!("delivery timeout {}", duration(millis))),
        number(value("request.timeout.ms")).map(|millis| format!("request timeout {}", duration(millis))),
    ]
}

fn consumer_settings(consumer: &Client) -> Vec<Sourced<String>> {
    let value = |name| client_setting(consumer, Scope::Consumer, name);
    let mut facts = Vec::new();
    facts.extend(consumer.settings.get("group.id").map(|group| group.clone().map(|id| format!("group {id}"))));
    facts.extend(consumer.members.clone().map(|members| members.map(|members| count(members, "member"))));
    facts.push(value("auto.offset.reset").map(|reset| format!("auto.offset.reset={reset}")));
    facts.push(value("enable.auto.commit").map(|is_automatic| match is_automatic.as_str() {
        "true" => format!("auto commit every {}", duration(number(value("auto.commit.interval.ms")).value)),
        _ => "commits after processing".to_owned(),
    }));
    let interval = number(value("max.poll.interval.ms"));
    // librdkafka returns one record from each poll.
    let is_batched = consumer.library.value != ClientLibrary::Librdkafka;
    let records = if is_batched { number(value("max.poll.records")).value.max(1) } else { 1 };
    facts.extend(is_batched.then(|| value("max.poll.records").map(|records| format!("max.poll.records={records}"))));
    facts.push(interval.map(|ms| format!("max.poll.interval.ms={ms} ({} for each record)", duration(ms / records))));
    facts.push(number(value("request.timeout.ms")).map(|millis| format!("request timeout {}", duration(millis))));
    facts
}

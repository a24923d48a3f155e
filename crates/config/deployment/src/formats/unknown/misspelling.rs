//! Refuses a resource of a broker's operator that is not read only because of a typing error.

use crate::Message;
use crate::formats::kubernetes_values::quote;
use crate::reader::kind_of;
use crate::syntax::yaml::{Entry, Node};

/// The kinds that are read, by the group of their operator.
const KINDS: [(&str, &[&str]); 3] = [
    ("kafka.strimzi.io/", &["Kafka", "KafkaNodePool", "KafkaTopic"]),
    ("platform.confluent.io/", &["Kafka", "KRaftController", "Zookeeper", "KafkaTopic"]),
    ("rabbitmq.com/", &["RabbitmqCluster", "Queue", "Exchange", "Binding", "Policy", "OperatorPolicy", "Vhost"]),
];

/// Checks a document that no format took.
pub(crate) fn check(object: &Node) -> Result<(), Message> {
    let is_near = |a: &str, b: &str| strsim::damerau_levenshtein(&a.to_lowercase(), &b.to_lowercase()) <= 1;
    let with_kinds = |entry: &'_ Entry| {
        let version = entry.node.text().filter(|_| entry.key.len() < 16 && is_near(&entry.key, "apiVersion"))?;
        KINDS.iter().find(|(group, _)| version.starts_with(group)).map(|(_, kinds)| *kinds)
    };
    let Some((version, kinds)) = object.entries().iter().find_map(|it| Some((it, with_kinds(it)?))) else {
        return Ok(());
    };
    let (text, help) = match kind_of(object) {
        _ if &*version.key != "apiVersion" => (format!("the key {} is unknown", quote(&version.key)), "apiVersion"),
        None => ("this resource has no kind".to_owned(), "kind"),
        Some(kind) => match kinds.iter().find(|known| **known != kind && kind.len() < 32 && is_near(known, kind)) {
            Some(known) => (format!("the kind {} is unknown", quote(kind)), *known),
            None => return Ok(()),
        },
    };
    Err(Message::new(version.location.clone(), text).help(format!("write `{help}`")))
}

//! Decides which broker a file that is not read runs, and gives the way round for that broker.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex_lite::Regex;

use super::catalog::WayRound;
use crate::formats::File;
use crate::reader::Broker;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Product {
    Kafka,
    Redpanda,
    RabbitMq,
    ActiveMq,
    Artemis,
    /// Amazon MQ, if the files do not say whether it runs RabbitMQ or ActiveMQ.
    AmazonMq,
}

/// The first row with a word of a text decides. The remaining signs, such as `broker.id`, are Kafka's.
const WORDS: [(&str, Product); 6] = [
    ("artemis", Product::Artemis),
    ("redpanda", Product::Redpanda),
    ("rabbit cloudamqp cluster_formation cluster_partition_handling listeners.tcp", Product::RabbitMq),
    ("activemq", Product::ActiveMq),
    ("kafka", Product::Kafka),
    ("mq", Product::AmazonMq),
];

impl Product {
    /// The product that a sign names.
    pub fn of(sign: &str) -> Product {
        let sign = sign.to_ascii_lowercase();
        let row = WORDS.into_iter().find(|(words, _)| words.split(' ').any(|word| sign.contains(word)));
        row.map_or(Product::Kafka, |(_, product)| product)
    }

    /// The engine of Amazon MQ that a file chooses, or else the variables in the `files` beside it.
    pub fn engine(file: &File<'_>, files: &[File<'_>]) -> Product {
        static PATTERN: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"(?i)(engine_?type|default)\W+(\w+\.)*(rabbit|active)_?mq").expect("the pattern is valid")
        });
        let chosen = |file: &File<'_>| -> Vec<Product> {
            let lines = file.input.text.lines().filter(|line| !line.trim_start().starts_with('#'));
            let found = lines.filter(|line| line.to_ascii_lowercase().contains("mq")).filter_map(|it| PATTERN.find(it));
            found.map(|it| Product::of(&it.as_str().replace('_', ""))).collect()
        };
        let mut engines = BTreeSet::from_iter(chosen(file));
        if engines.is_empty() {
            let is_terraform = |it: &File<'_>| it.input.path.extension().is_some_and(|it| it == "tf" || it == "tfvars");
            let beside =
                files.iter().filter(|it| is_terraform(it) && it.input.path.parent() == file.input.path.parent());
            engines.extend(beside.flat_map(chosen));
        }
        engines.first().filter(|_| engines.len() == 1).copied().unwrap_or(Product::AmazonMq)
    }

    /// The kinds of broker whose assessment the product concerns. The clients and topics of Redpanda and Artemis are
    /// written as those of Kafka and ActiveMQ.
    pub fn brokers(self) -> &'static [Broker] {
        match self {
            Product::Kafka | Product::Redpanda => &[Broker::Kafka],
            Product::RabbitMq => &[Broker::RabbitMq],
            Product::ActiveMq | Product::Artemis => &[Broker::ActiveMq],
            Product::AmazonMq => &[Broker::RabbitMq, Broker::ActiveMq],
        }
    }

    /// The help of the message about a file.
    pub fn help(self, way_round: WayRound) -> String {
        let export = match (self, way_round) {
            (Product::Artemis, _) => return "ActiveMQ Artemis is not simulated, only ActiveMQ Classic".to_owned(),
            (Product::Redpanda, _) | (_, WayRound::OtherBroker) => {
                return "Redpanda is not simulated, only Apache Kafka".to_owned();
            }
            (Product::Kafka, _) => "name the output of `kafka-topics --describe` and `kafka-configs --describe --all`",
            (Product::RabbitMq, WayRound::Hosted) => "name the definitions that RabbitMQ's management UI exports",
            (Product::RabbitMq, _) => "name rabbitmq.conf and the output of `rabbitmqctl export_definitions`",
            (Product::ActiveMq, WayRound::Hosted) => {
                "save ActiveMQ's configuration as activemq.xml, and name that file"
            }
            (Product::ActiveMq, _) => "name the broker's activemq.xml",
            (Product::AmazonMq, _) => {
                "name the definitions that RabbitMQ's management UI exports, or for ActiveMQ its activemq.xml"
            }
        };
        match way_round {
            WayRound::Or(action) => format!("{action}, or {export}"),
            _ => export.to_owned(),
        }
    }
}

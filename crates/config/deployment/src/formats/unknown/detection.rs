//! Finds the signs of the [`catalog`](super::catalog) in files and in Kubernetes objects.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex_lite::Regex;

use super::catalog::{CATALOG, Unsupported};
use super::product::Product;
use super::prose::is_among;
use super::signs::{self, Applies, Sign, Stage};
use super::{chart, kustomize};
use crate::formats::File;
use crate::formats::manifests::group_of;
use crate::reader::{ObjectId, Unread, kind_of};
use crate::syntax::template;
use crate::syntax::yaml::Node;
use crate::{Location, Message};

const CHART: &str =
    r#"([^\s"']*/)?(kafka|cp-kafka|cp-helm-charts|redpanda|rabbitmq|rabbitmq-ha|activemq|activemq-artemis)["']?$"#;
const IMAGE: &str = r#"([^\s"']*/)?(kafka|kafka-native|cp-kafka|cp-server|cp-enterprise-kafka|confluent-local|redpanda|rabbitmq|activemq|activemq-classic|activemq-artemis)([:@"'\s]|$)"#;
const START: &str = r"(kafka-server-start|start-kafka\.sh|redpanda\W+start|\brabbitmq-server\W*$|activemq\W+console)";
/// A file without any of these words is not searched.
const WORDS: [&str; 7] = ["kafka", "mq", "rabbit", "msk", "redpanda", "confluent", "topic"];
const WORKLOADS: &str =
    "StatefulSet Deployment DaemonSet ReplicaSet ReplicationController DeploymentConfig Rollout Pod";

fn compile(pattern: &str) -> Regex {
    let pattern = pattern.replace("<chart>", CHART).replace("<image>", IMAGE).replace("<start>", START);
    Regex::new(&pattern).expect("the pattern is valid")
}

pub(super) fn starts_broker(command: &str) -> bool {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| compile("<start>"));
    PATTERN.is_match(command)
}

pub(super) fn is_broker_chart(name: &str) -> bool {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| compile("^<chart>"));
    PATTERN.is_match(name)
}

/// Whether a word of a text is a broker's image. Strimzi's image is the base of images for Kafka Connect.
pub(super) fn has_broker_image(text: &str) -> bool {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| compile(r"(^|\s)<image>"));
    PATTERN.is_match(text) && !text.contains("strimzi/")
}

pub(crate) fn mentions_broker(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    WORDS.iter().any(|word| text.contains(word))
}

/// Looks for the signs that keep a file from the formats.
pub(crate) fn before_formats(file: &File<'_>) -> Vec<Unread> {
    find_line(file, &[], |stage| stage == Stage::Before).unwrap_or_default()
}

/// Looks for the other signs in the lines of a file. `is_read` is whether the file gave a part of a cluster.
pub(crate) fn after_formats(file: &File<'_>, files: &[File<'_>], is_read: bool) -> Vec<Unread> {
    find_line(file, files, |stage| stage == Stage::Beside || (stage == Stage::After && !is_read)).unwrap_or_default()
}

fn find_line(file: &File<'_>, files: &[File<'_>], is_due: impl Fn(Stage) -> bool) -> Option<Vec<Unread>> {
    static PATTERNS: LazyLock<Vec<Option<Regex>>> = LazyLock::new(|| {
        CATALOG
            .iter()
            .map(|row| if let Sign::Line { line, .. } = row.sign { Some(compile(line)) } else { None })
            .collect()
    });
    let text = &file.input.text;
    if !mentions_broker(text) && !text.contains("replicationFactor") {
        return None;
    }
    CATALOG.iter().enumerate().find_map(|(index, row)| {
        let Sign::Line { applies, stage, .. } = row.sign else { return None };
        let pattern = (is_due(stage) && applies(file)).then(|| PATTERNS[index].as_ref())??;
        let lines = (1..).zip(text.lines().map(|line| line.split(" #").next().unwrap_or(line).trim()));
        let mut code = lines.filter(|(_, line)| !["#", "//", "%"].iter().any(|start| line.starts_with(start)));
        let (number, found) = code.find_map(|(number, line)| Some((number, pattern.find(line)?.as_str())))?;
        let product = match Product::of(&format!("{found} {}", row.name)) {
            Product::AmazonMq => Product::engine(file, files),
            product => product,
        };
        let resource = found.strip_prefix("resource").and_then(|rest| rest.split('"').nth(1));
        let name = resource.map_or(row.name.to_owned(), |kind| format!("{} (`{kind}`)", row.name));
        // The cause in a Helm template is its first placeholder.
        let placeholder = signs::is_helm_template(file).then(|| template::find(file.input)).flatten();
        Some(unread(row, &name, placeholder.map_or_else(|| file.input.at(number), |it| it.location), product))
    })
}

/// Looks for signs in a Kubernetes object that no format took.
pub(crate) fn in_object(object: &Node) -> Vec<Unread> {
    let Some((group, kind)) = group_of(object).zip(kind_of(object)) else { return Vec::new() };
    let found = CATALOG.iter().find_map(|row| match row.sign {
        Sign::Object { group: start, kinds } if group.starts_with(start) && is_among(kinds, kind) => {
            let engine =
                object.path(&["spec", "forProvider"]).or(object.get("spec")).and_then(|it| it.get("engineType"));
            let evidence = format!("{group} {kind} {}", engine.and_then(Node::text).unwrap_or_default());
            Some(unread(row, row.name, object.entry("kind")?.location.clone(), Product::of(&evidence)))
        }
        Sign::Workload if is_among(WORKLOADS, kind) => {
            let (image, command) = broker_image(object)?;
            Some(unread(row, row.name, image.location.clone(), Product::of(&format!("{} {command}", image.text()?))))
        }
        _ => None,
    });
    found.unwrap_or_default()
}

/// The image and the command of a container that starts a broker. With a command of its own, such an image is often a client.
fn broker_image(workload: &Node) -> Option<(&Node, String)> {
    let pod = workload.path(&["spec", "template", "spec"]).or(workload.get("spec"))?;
    pod.get("containers")?.items().iter().find_map(|container| {
        let words = ["command", "args"].into_iter().filter_map(|key| container.get(key)).flat_map(Node::items);
        let command = words.filter_map(Node::text).collect::<Vec<_>>().join(" ");
        let image = container.get("image")?;
        (starts_broker(&command) || (command.is_empty() && has_broker_image(image.text()?))).then_some((image, command))
    })
}

/// Looks for the signs that depend on other files. `taken` are the Kubernetes objects that were read.
pub(crate) fn among(file: &File<'_>, files: &[File<'_>], taken: &BTreeSet<ObjectId>) -> Vec<Unread> {
    let find = |row: &Unsupported| match row.sign {
        Sign::Patch if signs::is_kustomization(file) => Vec::from_iter(kustomize::find_patch(file, files, taken)),
        Sign::Chart if signs::is_chart(file) => {
            let names = chart::find_brokers(file, files).into_iter();
            names.filter_map(|name| Some((name.location.clone(), name.text()?.to_owned()))).collect()
        }
        _ => Vec::new(),
    };
    let found = CATALOG.iter().flat_map(|row| find(row).into_iter().map(move |it| (row, it)));
    found.flat_map(|(row, (location, name))| unread(row, row.name, location, Product::of(&name))).collect()
}

/// The name of a file's format, if the catalog knows it, although no line shows a broker.
pub(crate) fn name_of(file: &File<'_>) -> Option<&'static str> {
    let names: [(Applies, &str); 9] = [
        (signs::is_helm_template, "a Helm template that was not rendered"),
        (signs::is_kustomization, "a kustomization"),
        (signs::is_chart, "the description of a Helm chart"),
        (signs::is_ansible, "an Ansible playbook or role"),
        (signs::is_cloudformation, "a CloudFormation template"),
        (signs::is_erlang_terms, "RabbitMQ's configuration in Erlang terms"),
        (signs::is_nomad, "a Nomad job"),
        (signs::is_puppet, "a Puppet manifest"),
        (signs::is_dockerfile, "a Dockerfile"),
    ];
    names.into_iter().find(|(applies, _)| applies(file)).map(|(_, name)| name)
}

/// One entry for each kind of broker that the product may be.
fn unread(row: &Unsupported, name: &str, location: Location, product: Product) -> Vec<Unread> {
    let message = Message::new(location, format!("{name} is not read")).help(product.help(row.way_round));
    let of = |broker: &_| Unread { broker: Some(*broker), relation: row.relation, message: message.clone() };
    product.brokers().iter().map(of).collect()
}

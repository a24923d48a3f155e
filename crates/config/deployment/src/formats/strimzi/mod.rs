//! Reads Strimzi's `Kafka`, `KafkaNodePool` and `KafkaTopic` resources, and ties them to their clusters.

mod cluster;
mod config;
mod resource;
mod storage;
mod topic;

use std::collections::BTreeSet;

use self::resource::{CLUSTER_LABEL, Kind, Resource};
use super::{File, Format};
use crate::formats::kubernetes_values::quote;
use crate::kafka::{Part, Platform};
use crate::reader::Reader;
use crate::{Message, Origin, Sourced};

pub(super) const FORMAT: Format = Format { name: "Strimzi manifest", recognises: resource::recognises, read };

/// Each resource is compared with each cluster.
const MAX_CLUSTERS: usize = 100;

/// The resources of one cluster.
struct Members<'a> {
    /// The name for `--cluster`.
    name: Option<Sourced<String>>,
    kafka: Option<&'a Resource>,
    pools: Vec<&'a Resource>,
    topics: Vec<&'a Resource>,
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let resources = resource::collect(files, reader)?;
    let (kafkas, dependents): (Vec<_>, Vec<_>) = resources.iter().partition(|it| it.kind == Kind::Kafka);
    let mut clusters = if kafkas.is_empty() { clusters_of_labels(&dependents) } else { clusters_of_kafkas(&kafkas)? };
    if clusters.len() > MAX_CLUSTERS {
        let text = format!("the files describe more than the limit of {MAX_CLUSTERS} clusters");
        return Err(Message::new(files[0].input.at(1), text).help("name only the files of one cluster"));
    }
    for resource in dependents {
        match clusters.iter_mut().find(|cluster| cluster.owns(resource)) {
            Some(cluster) if resource.kind == Kind::Pool => cluster.pools.push(resource),
            Some(cluster) => cluster.topics.push(resource),
            None => report_orphan(resource, &clusters, reader),
        }
    }
    let is_only = clusters.len() == 1;
    for members in clusters {
        let name = members.name.as_ref().map(|name| &name.value);
        // The errors and remarks of a cluster that is not chosen would mislead.
        let mut part =
            if is_only || name == reader.options.cluster.as_ref() { members.read(reader)? } else { Part::default() };
        // Topics alone may belong to brokers that another format describes.
        if !is_only || members.kafka.is_some() || name == reader.options.cluster.as_ref() {
            part.cluster = members.name;
        }
        reader.kafka.push(Part { platform: Some(Platform::Strimzi), ..part });
    }
    Ok(())
}

impl<'a> Members<'a> {
    fn new(name: Option<Sourced<String>>, kafka: Option<&'a Resource>) -> Members<'a> {
        Members { name, kafka, pools: Vec::new(), topics: Vec::new() }
    }

    fn owns(&self, resource: &Resource) -> bool {
        let label = resource.cluster.as_ref().map(|label| &label.value);
        let Some(kafka) = self.kafka else { return label == self.name.as_ref().map(|name| &name.value) };
        let namespaces = watched_namespace(kafka, resource.kind).zip(resource.namespace.as_deref());
        label == Some(&kafka.name) && namespaces.is_none_or(|(watched, own)| watched == own)
    }

    fn read(&self, reader: &mut Reader<'_>) -> Result<Part, Message> {
        resource::check_unique(&self.pools)?;
        resource::check_unique(&self.topics)?;
        let mut part = cluster::read(self.kafka, &self.pools, reader)?;
        part.topics = topic::read_all(&self.topics, self.kafka, reader)?;
        Ok(part)
    }
}

/// The namespace in which the operator looks for a cluster's resources of one kind.
fn watched_namespace(kafka: &Resource, kind: Kind) -> Option<&str> {
    let for_topics = kafka.text(&["spec", "entityOperator", "topicOperator", "watchedNamespace"]);
    for_topics.filter(|_| kind == Kind::Topic).or(kafka.namespace.as_deref())
}

/// Clusters of the same name are known as `NAMESPACE/NAME`.
fn clusters_of_kafkas<'a>(kafkas: &[&'a Resource]) -> Result<Vec<Members<'a>>, Message> {
    resource::check_unique(kafkas)?;
    let has_namesakes = kafkas.iter().map(|kafka| &kafka.name).collect::<BTreeSet<_>>().len() < kafkas.len();
    let members = |kafka: &&'a Resource| {
        let namespace = kafka.namespace.as_ref().filter(|_| has_namesakes);
        let value = namespace.map_or(kafka.name.clone(), |namespace| format!("{namespace}/{}", kafka.name));
        Members::new(Some(Sourced { value, origin: Origin::Line(kafka.location.clone()), site: None }), Some(kafka))
    };
    Ok(kafkas.iter().map(members).collect())
}

/// Without a `Kafka` resource, each label names a cluster. A standalone Topic Operator may need no label at all.
fn clusters_of_labels<'a>(resources: &[&Resource]) -> Vec<Members<'a>> {
    let mut seen = BTreeSet::new();
    let labels = resources.iter().filter_map(|it| it.cluster.as_ref()).filter(|label| seen.insert(&label.value));
    let clusters: Vec<_> = labels.map(|label| Members::new(Some(label.clone()), None)).collect();
    if clusters.is_empty() && !resources.is_empty() { vec![Members::new(None, None)] } else { clusters }
}

/// Reports a resource that belongs to none of the clusters.
fn report_orphan(resource: &Resource, clusters: &[Members<'_>], reader: &mut Reader<'_>) {
    let kafkas = || clusters.iter().filter_map(|cluster| cluster.kafka);
    let first =
        kafkas().map(|it| &it.name).chain(clusters.iter().filter_map(|it| Some(&it.name.as_ref()?.value))).next();
    let example = first.filter(|_| clusters.len() == 1).map_or("NAME", String::as_str);
    let label_text = quote(&format!("{CLUSTER_LABEL}: {example}"));
    let title = resource.title();
    let Some(label) = &resource.cluster else {
        let text = format!("the operator ignores {title}, because it has no label `{CLUSTER_LABEL}`");
        let help = format!("add {label_text} to `metadata.labels`");
        return reader
            .ineffective
            .push(Message::new(resource.location.clone(), text).about(resource.name.escape_debug()).help(help));
    };
    let location = label.origin.location().unwrap_or(&resource.location).clone();
    if reader.options.cluster.is_some() {
        return reader.skipped.push(Message::new(location, format!("{title} belongs to another cluster")));
    }
    let namesake = kafkas().find(|kafka| kafka.name == label.value);
    let (reason, fix) = match namesake.and_then(|kafka| watched_namespace(kafka, resource.kind)) {
        Some(namespace) => ("it is in another namespace".to_owned(), quote(&format!("namespace: {namespace}"))),
        None => (format!("its label names {}", quote(&label.value)), label_text),
    };
    let text = format!("{title} has no effect on this cluster, because {reason}");
    let help = format!("write {fix}; if it belongs to another cluster, choose this one with --cluster");
    reader.ineffective.push(Message::new(location, text).about(resource.name.escape_debug()).help(help));
}

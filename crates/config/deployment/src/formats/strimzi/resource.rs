//! Finds Strimzi's resources among the documents of a set of files.

use std::collections::BTreeMap;

use crate::formats::File;
use crate::formats::kubernetes_values::{self, Syntax, find, quote};
use crate::formats::manifests::objects;
use crate::reader::{Reader, kind_of};
use crate::syntax::template::{has_placeholder, unrendered};
use crate::syntax::yaml::{Entry, Node};
use crate::{Location, Message, Sourced};

pub(super) const CLUSTER_LABEL: &str = "strimzi.io/cluster";
const API_GROUP: &str = "kafka.strimzi.io/";

/// The kinds of resources that are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Kafka,
    Pool,
    Topic,
}

impl Kind {
    const ALL: [Kind; 3] = [Kind::Kafka, Kind::Pool, Kind::Topic];

    fn name(self) -> &'static str {
        match self {
            Kind::Kafka => "Kafka",
            Kind::Pool => "KafkaNodePool",
            Kind::Topic => "KafkaTopic",
        }
    }

    fn named(name: &str) -> Option<Kind> {
        Kind::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// A resource with its metadata.
pub(super) struct Resource {
    pub kind: Kind,
    pub name: String,
    /// The line of the name.
    pub location: Location,
    /// `None` if the namespace is chosen when the file is applied.
    pub namespace: Option<String>,
    /// The value of [`CLUSTER_LABEL`].
    pub cluster: Option<Sourced<String>>,
    pub syntax: Syntax,
    pub document: Node,
}

impl Resource {
    fn new(kind: Kind, document: &Node, syntax: Syntax) -> Result<Resource, Message> {
        let unnamed =
            || Message::new(document.location.clone(), format!("this {} has no `metadata.name`", kind.name()));
        let name = find(document, &["metadata", "name"]).ok_or_else(unnamed)?;
        let label = find(document, &["metadata", "labels", CLUSTER_LABEL]).filter(|_| kind != Kind::Kafka);
        let cluster =
            label.map(|it| kubernetes_values::text(it).map(|name| syntax.sourced(name.to_owned(), it, false)));
        let namespace = document.path(&["metadata", "namespace"]).and_then(Node::text);
        Ok(Resource {
            kind,
            name: kubernetes_values::text(name)?.to_owned(),
            location: name.location.clone(),
            namespace: namespace.filter(|it| !has_placeholder(it)).map(str::to_owned),
            cluster: cluster.transpose()?,
            syntax,
            document: document.clone(),
        })
    }

    /// The kind and the name, for a message.
    pub fn title(&self) -> String {
        format!("the {} {}", self.kind.name(), quote(&self.name))
    }

    pub fn find(&self, path: &[&str]) -> Option<&Entry> {
        find(&self.document, path)
    }

    /// An entry without which the API server rejects the resource.
    pub fn require(&self, path: &[&str]) -> Result<&Entry, Message> {
        self.find(path).ok_or_else(|| {
            let text = format!("{} has no `{}`", self.title(), path.join("."));
            Message::new(self.location.clone(), text)
                .help("add it; for a patch, assess the output of `kubectl kustomize`")
        })
    }

    /// The `replicas` of the section at a path.
    pub fn replicas(&self, path: &[&str]) -> Result<Sourced<u32>, Message> {
        let entry = self.require(&[path, &["replicas"]].concat())?;
        Ok(self.syntax.sourced_in(self.syntax.count(entry)?.value, &self.require(path)?.node, entry, true))
    }

    /// A text that is no template.
    pub fn text(&self, path: &[&str]) -> Option<&str> {
        self.find(path)?.node.text().filter(|text| !has_placeholder(text))
    }

    pub fn annotation(&self, name: &str) -> Result<Option<&str>, Message> {
        self.find(&["metadata", "annotations", name]).map(kubernetes_values::text).transpose()
    }

    /// Reports the duplicate keys of the maps on a path.
    pub fn report_duplicates(&self, path: &[&str], ineffective: &mut Vec<Message>) {
        for map in (0..=path.len()).filter_map(|length| self.document.path(&path[..length])) {
            kubernetes_values::report_duplicates(map, ineffective);
        }
    }
}

/// Whether a file has a resource of Strimzi, or is a template of one that is read.
pub(super) fn recognises(file: &File<'_>) -> bool {
    if let Ok(documents) = file.yaml() {
        return objects(documents).any(is_of_strimzi);
    }
    let values_of = |key: &'static str| {
        let entries = content_lines(file).filter_map(|(_, line)| line.split_once(':'));
        let own = entries.filter(move |(name, _)| name.trim_matches(['-', ' ', '"', '{']) == key);
        own.filter_map(|(_, value)| value.split([' ', '"', '\'', ',']).find(|word| !word.is_empty()))
    };
    // Manuals and scripts quote manifests, but begin with other text.
    let starts = ["---", "{", "${", "%{", "apiVersion", "kind", "metadata", "items"];
    content_lines(file).next().is_some_and(|(_, line)| starts.iter().any(|start| line.starts_with(start)))
        && !file.input.text.contains("\n```")
        && content_lines(file).any(|(_, line)| line.contains(API_GROUP))
        && values_of("kind").any(|kind| Kind::named(kind).is_some())
}

/// The trimmed lines that are neither empty nor comments, with their numbers.
fn content_lines<'a>(file: &File<'a>) -> impl Iterator<Item = (usize, &'a str)> + use<'a> {
    (1..).zip(file.input.text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty() && !line.starts_with('#'))
}

/// Confluent's operator also has the kinds `Kafka` and `KafkaTopic`.
fn is_of_strimzi(object: &Node) -> bool {
    object.get("apiVersion").and_then(Node::text).is_some_and(|version| version.starts_with(API_GROUP))
}

/// Returns the resources that are read.
pub(super) fn collect(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<Vec<Resource>, Message> {
    let mut resources = Vec::new();
    for file in files {
        let documents = file.yaml().map_err(|error| {
            match content_lines(file).find(|(_, line)| has_placeholder(line) || line.starts_with("%{")) {
                Some((number, _)) if number <= error.location.line => unrendered(file.input.at(number)),
                _ => error,
            }
        })?;
        let syntax = if file.input.text.trim_start().starts_with('{') { Syntax::Json } else { Syntax::Yaml };
        for object in objects(documents) {
            if let Some(kind) = kind_of(object).and_then(Kind::named).filter(|_| is_of_strimzi(object)) {
                reader.take(object);
                resources.push(Resource::new(kind, object, syntax)?);
            } else if object.text().is_some_and(has_placeholder) {
                return Err(unrendered(object.location.clone()));
            }
        }
    }
    Ok(resources)
}

/// Refuses two definitions of one resource, since the order in which they are applied is unknown.
pub(super) fn check_unique(resources: &[&Resource]) -> Result<(), Message> {
    let mut seen: BTreeMap<&str, BTreeMap<Option<&str>, &Resource>> = BTreeMap::new();
    for resource in resources {
        let namesakes = seen.entry(&resource.name).or_default();
        // A resource without a namespace may be applied to any.
        let first = match resource.namespace.as_deref() {
            Some(namespace) => namesakes.get(&Some(namespace)).or(namesakes.get(&None)),
            None => namesakes.values().next(),
        };
        if let Some(first) = first {
            let text = format!("{} is also defined at {}", resource.title(), first.location);
            let help = "name only one of the two; for overlays, assess the output of `kubectl kustomize`";
            return Err(Message::new(resource.location.clone(), text).help(help));
        }
        namesakes.insert(resource.namespace.as_deref(), resource);
    }
    Ok(())
}

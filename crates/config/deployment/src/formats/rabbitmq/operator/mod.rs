//! Reads the resources of RabbitMQ's Cluster Operator and Messaging Topology Operator, and ties them to their clusters.

mod cluster;
mod topology;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::json::{get, required};
use crate::formats::manifests::{group_of, objects};
use crate::formats::{File, Format};
use crate::rabbitmq::Part;
use crate::reader::{Reader, kind_of};
use crate::syntax::template::has_placeholder;
use crate::syntax::yaml::Node;
use crate::{Input, Message, Origin, Sourced};

pub(crate) const FORMAT: Format = Format { name: "RabbitMQ operator manifest", recognises, read };

const CLUSTER: &str = "RabbitmqCluster";
/// Each resource is compared with each cluster.
const MAX_CLUSTERS: usize = 100;

/// An object of a kind that is read.
struct Resource<'a> {
    kind: &'a str,
    object: &'a Node,
    input: &'a Input,
}

/// Names a cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct ClusterId {
    name: String,
    /// `None` if the namespace is chosen when the file is applied.
    namespace: Option<String>,
}

impl ClusterId {
    fn may_be(&self, other: &ClusterId) -> bool {
        self.name == other.name && self.namespace.as_ref().zip(other.namespace.as_ref()).is_none_or(|(a, b)| a == b)
    }
}

impl<'a> Resource<'a> {
    fn all(file: &'a File<'_>) -> impl Iterator<Item = Resource<'a>> {
        let own = objects(file.yaml().unwrap_or_default()).filter(|object| group_of(object) == Some("rabbitmq.com"));
        own.filter_map(|object| Some(Resource { kind: kind_of(object)?, object, input: file.input }))
            .filter(|resource| resource.kind == CLUSTER || topology::KINDS.contains(&resource.kind))
    }

    /// The cluster that this resource is, or refers to. One outside the operator is known by its Secret.
    fn cluster(&self) -> Result<ClusterId, Message> {
        let metadata = get(self.object, "metadata").unwrap_or(self.object);
        let owner = match self.object.path(&["spec", "rabbitmqClusterReference"]) {
            _ if self.kind == CLUSTER => metadata,
            Some(reference) => get(reference, "connectionSecret").unwrap_or(reference),
            None => {
                let text = format!("this {} has no `spec.rabbitmqClusterReference`", self.kind);
                let help = "add it; for a patch, assess the output of `kubectl kustomize`";
                return Err(Message::new(self.object.location.clone(), text).help(help));
            }
        };
        let namespace = get(owner, "namespace").or(get(metadata, "namespace")).and_then(Node::text);
        let namespace = namespace.filter(|it| !has_placeholder(it)).map(str::to_owned);
        Ok(ClusterId { name: required(owner, "name")?, namespace })
    }

    fn folder(&self) -> &'a Path {
        self.input.path.parent().unwrap_or(Path::new(""))
    }
}

fn recognises(file: &File<'_>) -> bool {
    Resource::all(file).next().is_some()
}

/// Gives one part for each cluster and folder, so that folders that contradict each other can be told apart.
fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let (clusters, topology): (Vec<_>, Vec<_>) =
        files.iter().flat_map(Resource::all).partition(|it| it.kind == CLUSTER);
    let mut ids: Vec<ClusterId> = Vec::new();
    let mut members: BTreeMap<(usize, &Path), Vec<&Resource<'_>>> = BTreeMap::new();
    for (count, resource) in clusters.iter().chain(&topology).enumerate() {
        reader.take(resource.object);
        let id = resource.cluster()?;
        let index = ids.iter().position(|known| known.may_be(&id)).unwrap_or_else(|| {
            ids.push(id);
            ids.len() - 1
        });
        if ids.len() > MAX_CLUSTERS || resource.kind == CLUSTER && count >= MAX_CLUSTERS {
            let text = format!("the files describe more than the limit of {MAX_CLUSTERS} clusters");
            return Err(Message::new(resource.object.location.clone(), text).help("name only the files of one cluster"));
        }
        if resource.kind == CLUSTER {
            let namesakes = members.iter().filter(|((other, _), _)| *other == index);
            namesakes.into_iter().try_for_each(|(_, earlier)| check_unique(resource, earlier[0], reader))?;
        }
        members.entry((index, resource.folder())).or_default().push(resource);
    }
    for ((index, _), resources) in members {
        let mut part = Part::default();
        let mut topology = topology::Topology::default();
        for resource in &resources {
            match resource.kind {
                CLUSTER => cluster::read(resource.object, files, &mut part, reader)?,
                _ => topology.read(resource, &mut part.definitions)?,
            }
        }
        // The topology of a single cluster may belong to nodes that another format describes.
        let is_chosen = reader.options.cluster.as_ref() == Some(&ids[index].name);
        if !clusters.is_empty() || ids.len() > 1 || is_chosen {
            let origin = Origin::Line(resources[0].object.location.clone());
            part.cluster = Some(Sourced { value: label(&ids[index], &ids), origin, site: None });
        }
        reader.rabbitmq.push(part);
    }
    Ok(())
}

/// Refuses a second definition of a cluster, unless it can be that of another environment. A patch is no whole cluster.
fn check_unique(later: &Resource<'_>, earlier: &Resource<'_>, reader: &Reader<'_>) -> Result<(), Message> {
    let folders = BTreeSet::from([later.folder(), earlier.folder()]);
    let names = ["kustomization.yaml", "kustomization.yml"];
    let mut paths = folders.iter().flat_map(|folder| names.map(|name| folder.join(name)));
    if folders.len() == 1 || paths.any(|path| reader.files.read(&path).is_ok_and(|text| text.is_some())) {
        let text = format!("this {CLUSTER} is also defined at {}", earlier.object.location);
        let help = "name only one of the two; for overlays, assess the output of `kubectl kustomize`";
        return Err(Message::new(later.object.location.clone(), text).help(help));
    }
    Ok(())
}

/// The name for `--cluster`, with the namespace if another cluster has the name too.
fn label(id: &ClusterId, all: &[ClusterId]) -> String {
    match &id.namespace {
        Some(namespace) if all.iter().any(|other| other != id && other.name == id.name) => {
            format!("{namespace}/{}", id.name)
        }
        _ => id.name.clone(),
    }
}

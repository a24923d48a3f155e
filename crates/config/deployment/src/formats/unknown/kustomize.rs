//! Finds the patches with which a kustomization changes a broker. They are not applied, so the base alone would mislead.

use std::collections::BTreeSet;

use super::prose::is_among;
use crate::formats::File;
use crate::paths::normalized;
use crate::reader::{ObjectId, kind_of};
use crate::syntax::yaml::{self, Node};
use crate::{Input, Location};

/// The kinds that belong to a broker, whatever their name is.
const BROKER_KINDS: &str = "Kafka KafkaNodePool KafkaTopic KRaftController RabbitmqCluster";

/// Returns the line of the first such patch, and words that show the broker of its target.
pub(super) fn find_patch(
    file: &File<'_>,
    files: &[File<'_>],
    taken: &BTreeSet<ObjectId>,
) -> Option<(Location, String)> {
    // A target without a kind or a name matches any.
    let target = |kind: Option<&str>, name: Option<&str>| {
        let mut objects = taken.iter().filter(|id| id.kind.as_deref() != Some("Service"));
        let is_target = |id: &ObjectId| {
            kind.is_none_or(|kind| id.kind.as_deref() == Some(kind))
                && name.is_none_or(|name| id.name.as_deref() == Some(name))
        };
        let object = objects.find(|id| is_target(id));
        // The name of a workload need not show its broker.
        let own = object.and_then(|id| files.iter().find(|it| it.input.at(1).file == id.location.file));
        let text = own.map(|it| &it.input.text).filter(|text| !text.contains("kafka"));
        let product = ["rabbitmq", "activemq"].into_iter().find(|it| text.is_some_and(|text| text.contains(it)));
        let is_of_broker = kind.is_some_and(|kind| is_among(BROKER_KINDS, kind)) || object.is_some();
        is_of_broker.then(|| [kind, name, product].map(Option::unwrap_or_default).join(" "))
    };
    let target_of_objects = |objects: &[Node]| {
        objects.iter().find_map(|it| target(Some(kind_of(it)?), it.path(&["metadata", "name"]).and_then(Node::text)))
    };
    let target_of_patch = |patch: &Node| {
        if let Some(selector) = patch.get("target") {
            return target(kind_of(selector), selector.get("name").and_then(Node::text));
        }
        // The patch is a path, or else the text of objects.
        let text = patch.get("path").or(patch.get("patch")).unwrap_or(patch).text()?;
        let path = normalized(&file.input.path.with_file_name(text));
        match files.iter().find(|other| normalized(&other.input.path) == path) {
            Some(other) => target_of_objects(other.yaml().ok()?),
            None => target_of_objects(&yaml::parse(&Input { path, text: text.into(), is_from_folder: true }).ok()?),
        }
    };
    file.yaml().ok()?.iter().find_map(|document| {
        // Flux has the same keys below `spec`.
        let root = document.get("spec").unwrap_or(document);
        let items = |key: &str| root.get(key).map_or(&[][..], Node::items).iter();
        let mut patches = ["patches", "patchesStrategicMerge", "patchesJson6902"].into_iter().flat_map(items);
        patches.find_map(|patch| Some((patch.location.clone(), target_of_patch(patch)?))).or_else(|| {
            items("replicas").find_map(|it| Some((it.location.clone(), target(None, Some(it.get("name")?.text()?))?)))
        })
    })
}

//! Finds the claims, ConfigMaps and Secrets that the pods of a workload use.

use super::objects::{Object, Objects, items_at, text_at};
use super::workload::pod_of;
use crate::syntax::yaml::Node;

const CLAIM: &str = "PersistentVolumeClaim";

/// The objects that a workload names, and the claims that a StatefulSet has made from its templates.
pub(super) fn used_by<'a>(workload: &Object<'a>, objects: &'a Objects<'a>) -> Vec<&'a Object<'a>> {
    let mut names = Vec::new();
    pod_of(workload).into_iter().for_each(|pod| collect(pod, &mut names));
    let templates = items_at(workload.node, &["spec", "volumeClaimTemplates"]);
    let is_generated = |object: &&Object<'_>| {
        let stem = object.name.trim_end_matches(|it: char| it.is_ascii_digit());
        let template = stem.strip_suffix('-').and_then(|it| it.strip_suffix(workload.name)?.strip_suffix('-'));
        object.kind == CLAIM
            && template.is_some()
            && templates.iter().any(|it| text_at(it, &["metadata", "name"]) == template)
    };
    let named = names.into_iter().flat_map(|(kind, name)| objects.named(kind, name));
    named.chain(objects.all.iter().filter(is_generated)).filter(|it| it.may_be_in(workload.namespace)).collect()
}

/// Adds the kind and the name of each reference below a node.
fn collect<'a>(node: &'a Node, names: &mut Vec<(&'a str, &'a str)>) {
    node.items().iter().for_each(|item| collect(item, names));
    for entry in node.entries() {
        let kind = match &*entry.key {
            "persistentVolumeClaim" => Some(CLAIM),
            "configMap" | "configMapRef" | "configMapKeyRef" => Some("ConfigMap"),
            "secret" | "secretRef" | "secretKeyRef" => Some("Secret"),
            _ => None,
        };
        let name = || ["name", "claimName", "secretName"].into_iter().find_map(|key| text_at(&entry.node, &[key]));
        names.extend(kind.and_then(|kind| Some((kind, name()?))));
        collect(&entry.node, names);
    }
}

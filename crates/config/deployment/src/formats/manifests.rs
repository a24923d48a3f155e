//! Shares the files of Kubernetes objects among the formats that read some of their kinds.
//!
//! A format in [`KUBERNETES_FORMATS`](super::KUBERNETES_FORMATS) runs if it recognises any file. It then gets **all**
//! files with objects, so that it can look up a ConfigMap in another file. It goes through [`objects`], calls
//! [`Reader::take`] for each object that it uses, and says nothing about the others. A file is listed under each format
//! that took one of its objects, and objects that no format took are reported once.

use std::collections::{BTreeMap, BTreeSet};

use super::unknown::{detection, misspelling};
use super::{File, KUBERNETES_FORMATS};
use crate::formats::kubernetes_values::quote;
use crate::reader::{ObjectId, Reader, kind_of};
use crate::syntax::template::has_placeholder;
use crate::syntax::yaml::Node;
use crate::{FileSummary, Message};

/// The objects of a file that take effect.
pub(crate) fn objects(documents: &[Node]) -> impl Iterator<Item = &Node> {
    with_replacements(documents).filter(|(_, replacement)| replacement.is_none()).map(|(object, _)| object)
}

/// Each object with its last definition, if that is a later one. `kubectl apply` takes the objects of a file in order.
fn with_replacements(documents: &[Node]) -> impl Iterator<Item = (&Node, Option<&Node>)> {
    let last: BTreeMap<_, _> = definitions(documents).filter_map(|it| Some((identity(it)?, it))).collect();
    definitions(documents)
        .map(move |object| (object, identity(object).map(|id| last[&id]).filter(|it| !std::ptr::eq(*it, object))))
}

/// The group, kind, namespace and name; `None` if they are not known before the file is applied.
fn identity(object: &Node) -> Option<[&str; 4]> {
    let metadata = |key| object.path(&["metadata", key]).and_then(Node::text);
    let parts = [group_of(object)?, kind_of(object)?, metadata("namespace").unwrap_or_default(), metadata("name")?];
    (!parts.into_iter().any(has_placeholder)).then_some(parts)
}

/// The documents, with the items of `kubectl get`'s lists in place of those lists.
fn definitions(documents: &[Node]) -> impl Iterator<Item = &Node> {
    documents.iter().flat_map(|document| match document.get("items") {
        Some(items) if kind_of(document).is_some_and(|kind| kind.ends_with("List")) => items.items(),
        _ => std::slice::from_ref(document),
    })
}

/// The group of an object's `apiVersion`, such as `apps`; empty for the core group.
pub(crate) fn group_of(object: &Node) -> Option<&str> {
    let version = object.get("apiVersion")?.text()?;
    Some(version.split_once('/').map_or("", |(group, _)| group))
}

/// Whether a file has objects, or is a template that a format recognises.
pub(crate) fn recognises(file: &File<'_>) -> bool {
    let is_object = |object: &Node| kind_of(object).is_some() && group_of(object).is_some();
    objects(file.yaml().unwrap_or_default()).any(is_object)
        || KUBERNETES_FORMATS.iter().any(|format| (format.recognises)(file))
}

/// Has each format read its objects, and reports the others. Returns the objects that were taken.
pub(crate) fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<BTreeSet<ObjectId>, Message> {
    let mut taken = BTreeSet::new();
    for format in KUBERNETES_FORMATS.iter().filter(|format| files.iter().any(format.recognises)) {
        reader.read_format(|reader| {
            let position = reader.summaries.len();
            (format.read)(files, reader)?;
            let own = std::mem::take(&mut reader.taken);
            let paths: BTreeSet<&str> = own.iter().map(|id| &*id.location.file).collect();
            let used = files.iter().map(|file| file.input.path.display().to_string());
            let used = used.filter(|path| paths.contains(path.as_str()));
            reader.summaries.splice(position..position, used.map(|path| FileSummary { path, format: format.name }));
            taken.extend(own);
            Ok(())
        })?;
    }
    for file in files {
        for (object, replacement) in with_replacements(file.yaml()?) {
            if let Some(last) = replacement.filter(|last| taken.contains(&ObjectId::of(last))) {
                let text = format!("this object is defined again at {}, which replaces it", last.location);
                reader.ineffective.push(
                    Message::new(object.location.clone(), text)
                        .about("this-object-is-defined-again-at")
                        .help("remove or rename one of the two"),
                );
            }
        }
        for object in objects(file.yaml()?).filter(|object| !taken.contains(&ObjectId::of(object))) {
            misspelling::check(object)?;
            let has_pods = object.path(&["spec", "template", "spec", "containers"]).is_some();
            let text = match kind_of(object) {
                Some(kind) if kind == "Pod" || kind == "CronJob" || has_pods => {
                    format!("this {} runs no broker", kind.escape_debug())
                }
                Some(kind) => format!("the kind {} is not simulated", quote(kind)),
                None => "this document has no `kind`".to_owned(),
            };
            let unread = detection::in_object(object);
            reader.leftovers.harmless.extend(unread.is_empty().then(|| Message::new(object.location.clone(), text)));
            reader.unread.extend(unread);
        }
    }
    Ok(taken)
}

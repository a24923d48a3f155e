//! Indexes the Kubernetes objects of all files by kind and name.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::formats::File;
use crate::formats::kubernetes_values::{find, quote};
use crate::formats::manifests::{group_of, objects};
use crate::reader::kind_of;
use crate::shell::text::Source;
use crate::syntax::template::has_placeholder;
use crate::syntax::yaml::{Entry, Node};
use crate::{Location, Message, Origin, Sourced};

/// An object is compared with each other one of the same kind and name.
const MAX_NAMESAKES: usize = 2_000;

pub(in crate::formats) struct Object<'a> {
    pub node: &'a Node,
    pub group: &'a str,
    pub kind: &'a str,
    pub name: &'a str,
    /// `None` if the namespace is chosen when the file is applied.
    pub namespace: Option<&'a str>,
    /// The line of the name.
    pub location: Location,
    pub(super) source: Rc<Source>,
}

impl<'a> Object<'a> {
    /// The kind and the name, for a message.
    pub fn title(&self) -> String {
        format!("the {} {}", self.kind, quote(self.name))
    }

    pub fn find(&self, path: &[&str]) -> Option<&'a Entry> {
        find(self.node, path)
    }

    /// Whether the object is a test of a Helm chart.
    pub fn is_test(&self) -> bool {
        text_at(self.node, &["metadata", "annotations", "helm.sh/hook"]).is_some_and(|it| it.starts_with("test"))
    }

    /// Whether the object is in a namespace, or may be applied to it.
    pub fn may_be_in(&self, namespace: Option<&str>) -> bool {
        self.namespace.zip(namespace).is_none_or(|(own, other)| own == other)
    }

    /// The name of the cluster that this object runs: with the namespace if one of `all` clusters has the same name.
    pub fn cluster_name(&self, all: &[&Object<'_>]) -> Sourced<String> {
        let has_namesake = all.iter().filter(|other| other.name == self.name).count() > 1;
        let prefix = self.namespace.filter(|_| has_namesake).map(|namespace| format!("{namespace}/"));
        Sourced {
            value: prefix.unwrap_or_default() + self.name,
            origin: Origin::Line(self.location.clone()),
            site: None,
        }
    }
}

pub(in crate::formats) struct Objects<'a> {
    /// The objects in the order of their files.
    pub all: Vec<Object<'a>>,
    by_name: BTreeMap<(&'a str, &'a str), Vec<usize>>,
}

impl<'a> Objects<'a> {
    pub fn new(files: &'a [File<'_>]) -> Result<Objects<'a>, Message> {
        let mut index = Objects { all: Vec::new(), by_name: BTreeMap::new() };
        for file in files {
            let source = Source::new(file.input);
            for node in objects(file.yaml()?) {
                let Some((group, kind)) = group_of(node).zip(kind_of(node)) else { continue };
                let entry = find(node, &["metadata", "name"]).or(find(node, &["metadata", "generateName"]));
                let name = entry.and_then(|entry| entry.node.text()).unwrap_or_default();
                let namespace = text_at(node, &["metadata", "namespace"]).filter(|it| !has_placeholder(it));
                let location = entry.map_or(&node.location, |entry| &entry.location).clone();
                let namesakes = index.by_name.entry((kind, name)).or_default();
                namesakes.push(index.all.len());
                if namesakes.len() > MAX_NAMESAKES {
                    let text = format!("more than the limit of {MAX_NAMESAKES} objects have this kind and name");
                    return Err(Message::new(location, text).help("name only the files of one namespace"));
                }
                index.all.push(Object { node, group, kind, name, namespace, location, source: source.clone() });
            }
        }
        Ok(index)
    }

    /// The objects of a kind that have a name, in any namespace.
    pub fn named(&self, kind: &'a str, name: &'a str) -> impl Iterator<Item = &Object<'a>> {
        self.by_name.get(&(kind, name)).into_iter().flatten().map(|index| &self.all[*index])
    }

    /// The object of an API group that has this kind and name in a namespace.
    ///
    /// # Errors
    /// If it is defined in two files, since the order in which they are applied is unknown.
    pub fn get(
        &self,
        group: &str,
        kind: &'a str,
        name: &'a str,
        namespace: Option<&str>,
    ) -> Result<Option<&Object<'a>>, Message> {
        let mut found = self.named(kind, name).filter(|it| it.group == group && it.may_be_in(namespace));
        match (found.next(), found.next()) {
            (Some(first), Some(second)) => {
                let text = format!("{} is also defined at {}", second.title(), first.location);
                let help = "name only one of the two; for overlays, assess the output of `kubectl kustomize`";
                Err(Message::new(second.location.clone(), text).help(help))
            }
            (first, _) => Ok(first),
        }
    }

    /// Whether the files also have the object that generated this one, as in the output of `kubectl get`.
    pub fn has_owner_of(&self, object: &Object<'a>) -> bool {
        let owners = items_at(object.node, &["metadata", "ownerReferences"]).iter();
        let mut owners = owners.filter_map(|owner| text_at(owner, &["kind"]).zip(text_at(owner, &["name"])));
        owners.any(|(kind, name)| {
            self.named(kind, name).any(|it| it.may_be_in(object.namespace) && !std::ptr::eq(it, object))
        })
    }

    /// Refuses a second definition of an object.
    pub fn check_unique(&self, object: &Object<'a>) -> Result<(), Message> {
        self.get(object.group, object.kind, object.name, object.namespace).map(drop)
    }
}

/// The text below a sequence of keys.
pub(in crate::formats) fn text_at<'a>(node: &'a Node, path: &[&str]) -> Option<&'a str> {
    node.path(path)?.text()
}

/// The items of the list below a sequence of keys.
pub(in crate::formats) fn items_at<'a>(node: &'a Node, path: &[&str]) -> &'a [Node] {
    node.path(path).map_or(&[], Node::items)
}

/// The entries of the map below a sequence of keys.
pub(in crate::formats) fn entries_at<'a>(node: &'a Node, path: &[&str]) -> &'a [Entry] {
    node.path(path).map_or(&[], Node::entries)
}

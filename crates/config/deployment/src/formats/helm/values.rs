//! Merges files of values as `helm install -f FIRST -f SECOND` does, and looks values up.

use std::collections::BTreeMap;

use crate::edit::Operation;
use crate::formats::File;
use crate::formats::kubernetes_values::{self, Syntax, find, instruction, quote};
use crate::syntax::yaml::{Entry, Node, Value};
use crate::{EditSite, Location, Message, Sourced};

/// The owner of the chart's defaults.
pub(super) const CHART: &str = "Bitnami's Kafka chart";

/// The merged values of the chart.
pub(super) struct Values {
    pub root: Node,
    /// The line on which the values begin in the first file.
    pub location: Location,
    /// Whether the values are below `kafka:` of an umbrella chart.
    pub is_nested: bool,
    /// The entries that a later one with the same key in the same map replaces.
    pub duplicates: Vec<Message>,
}

/// The entry in which an umbrella chart has the values of its dependency.
pub(super) fn section(document: &Node) -> Option<&Entry> {
    document.entry("kafka").filter(|entry| !entry.node.entries().is_empty())
}

impl Values {
    /// Merges at least one recognised file.
    pub fn merge(files: &[File<'_>]) -> Result<Values, Message> {
        let documents = files.iter().map(File::yaml).collect::<Result<Vec<_>, _>>()?.concat();
        let first = &documents[0];
        let is_nested = section(first).is_some();
        let location = section(first).map_or(&first.location, |entry| &entry.location).clone();
        let (mut layers, mut duplicates) = (Vec::new(), Vec::new());
        for document in &documents {
            if section(document).is_some() != is_nested {
                let text = format!("only one of this document and {location} has its values below `kafka`");
                return Err(Message::new(document.location.clone(), text).help("name only the values of one release"));
            }
            let layer = section(document).map_or(document, |entry| &entry.node);
            let maps = ["controller", "broker", "extraConfigYaml", "overrideConfiguration"].map(|key| layer.get(key));
            for map in maps.into_iter().flatten().chain([layer]) {
                kubernetes_values::report_duplicates(map, &mut duplicates);
            }
            layers.push(layer);
        }
        Ok(Values { root: merge_maps(&layers), location, is_nested, duplicates })
    }

    /// The entry at a path, unless it is empty. The templates treat an empty value like a missing one.
    pub fn find(&self, path: &[&str]) -> Option<&Entry> {
        find(&self.root, path).filter(|entry| match &entry.node.value {
            Value::Text(text) => !text.trim().is_empty(),
            _ => !entry.node.entries().is_empty() || !entry.node.items().is_empty(),
        })
    }

    /// A Boolean with its entry. Helm reads YAML 1.1, in which `no` and `off` are false.
    pub fn switch(&self, path: &[&str]) -> Result<Option<(bool, &Entry)>, Message> {
        let Some(entry) = self.find(path) else { return Ok(None) };
        match kubernetes_values::text(entry)?.to_ascii_lowercase().as_str() {
            "true" | "yes" | "y" | "on" => Ok(Some((true, entry))),
            "false" | "no" | "n" | "off" => Ok(Some((false, entry))),
            _ => Err(Message::new(entry.location.clone(), format!("{} must be true or false", quote(&path.join("."))))),
        }
    }

    pub fn is_on(&self, path: &[&str], default: bool) -> Result<bool, Message> {
        Ok(self.switch(path)?.map_or(default, |(is_on, _)| is_on))
    }

    /// A whole number, or the chart's default.
    pub fn count(&self, path: &[&str], default: u32) -> Result<Sourced<u32>, Message> {
        match self.find(path) {
            Some(entry) => {
                let parent = self.root.path(&path[..path.len() - 1]).unwrap_or(&self.root);
                Ok(Syntax::Yaml.sourced_in(Syntax::Yaml.count(entry)?.value, parent, entry, true))
            }
            None => Ok(Sourced::default_of(default, CHART).with_site(Some(self.addition(path, "{value}")))),
        }
    }

    /// The place to add a value that the files lack.
    pub fn addition(&self, path: &[&str], value: &str) -> EditSite {
        let site = instruction(self.nearest_line(path), format!("set `{}` to {value}", self.name(path)));
        site.edited_by(self.set(path, value))
    }

    /// Sets a value in the last file that has the longest part of its path, so that no later file overrides it.
    pub fn set(&self, path: &[&str], fragment: &str) -> Option<Operation> {
        let (node, rest) = self.nearest(path);
        Operation::set_unshared(node, rest, fragment)
    }

    /// The last value on a path that is not written in an anchor, and the rest of the path.
    pub fn nearest<'a>(&self, path: &'a [&'a str]) -> (&Node, &'a [&'a str]) {
        let own = |length| Some((self.root.path(&path[..length]).filter(|it| !it.is_shared)?, &path[length..]));
        (1..=path.len()).map_while(own).last().unwrap_or((&self.root, path))
    }

    /// As [`Values::nearest`], for adding to a list or a text. `None` if that is part of an anchor or an alias.
    pub fn extensible<'a>(&self, path: &'a [&'a str]) -> Option<(&Node, &'a [&'a str])> {
        let is_shared = self.root.path(path).is_some_and(|it| it.is_shared || it.is_alias);
        Some(self.nearest(path)).filter(|(node, _)| !is_shared && !node.is_shared)
    }

    /// The line of the longest part of a path that exists.
    pub fn nearest_line(&self, path: &[&str]) -> &Location {
        let nearest = (1..=path.len()).rev().find_map(|length| find(&self.root, &path[..length]));
        nearest.map_or(&self.location, |entry| &entry.location)
    }

    /// A path as Helm's `--set` takes it.
    pub fn name(&self, path: &[&str]) -> String {
        format!("{}{}", if self.is_nested { "kafka." } else { "" }, path.join("."))
    }
}

/// Merges at least one map. Maps are merged key by key, and any other value replaces all earlier ones.
/// An operation on the result changes the last map.
fn merge_maps(layers: &[&Node]) -> Node {
    let is_map = |entry: &&Entry| matches!(entry.node.value, Value::Map(_));
    let mut by_key: BTreeMap<&str, Vec<&Entry>> = BTreeMap::new();
    for layer in layers {
        let last_of_each_key: BTreeMap<&str, &Entry> = layer.entries().iter().map(|it| (&*it.key, it)).collect();
        for (key, entry) in last_of_each_key {
            by_key.entry(key).or_default().push(entry);
        }
    }
    let entries = by_key.into_values().map(|entries| {
        let last = entries[entries.len() - 1];
        let mut maps: Vec<&Node> = entries.into_iter().rev().take_while(is_map).map(|entry| &entry.node).collect();
        maps.reverse();
        if maps.len() > 1 { Entry { node: merge_maps(&maps), ..last.clone() } } else { last.clone() }
    });
    let mut merged = layers[layers.len() - 1].clone();
    merged.value = Value::Map(entries.collect());
    merged
}

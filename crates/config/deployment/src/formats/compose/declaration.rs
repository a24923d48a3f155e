//! Knows where the attributes of a service are written, since anchors and `extends` share them among services.

use std::collections::{BTreeMap, btree_map};
use std::rc::Rc;
use std::sync::Arc;

use crate::syntax::yaml::{self, Address, Node};
use crate::{Input, Location, Message};

/// Identifies a map or list where it is written, or without an address a whole `env_file`.
pub(super) type BlockId = (Arc<str>, Option<Address>);

pub(super) fn id_of(node: &Node) -> BlockId {
    (node.location.file.clone(), node.address)
}

/// The items of a list, or the values of a map.
pub(super) fn children(node: &Node) -> impl Iterator<Item = &Node> {
    node.entries().iter().map(|entry| &entry.node).chain(node.items())
}

/// A map or list where it is written.
#[derive(Clone)]
pub(super) struct Block {
    /// The line of the block's key.
    pub location: Location,
    pub node: Node,
}

/// A parsed compose file.
pub(super) struct Document {
    pub input: Rc<Input>,
    pub roots: Vec<Node>,
    /// The block in which each value is written.
    parents: BTreeMap<Option<Address>, Block>,
}

impl Document {
    pub fn parse(input: Rc<Input>) -> Result<Document, Message> {
        let roots = yaml::parse(&input)?;
        let mut document = Document { input, roots: Vec::new(), parents: BTreeMap::new() };
        roots.iter().for_each(|root| document.add_parents(root, &root.location));
        Ok(Document { roots, ..document })
    }

    /// An anchor precedes its aliases, so the first visit of a value is where it is written.
    fn add_parents(&mut self, node: &Node, location: &Location) {
        let entries = node.entries().iter().map(|entry| (&entry.node, &entry.location));
        for (child, line) in entries.chain(node.items().iter().map(|item| (item, &item.location))) {
            if let btree_map::Entry::Vacant(vacant) = self.parents.entry(child.address) {
                vacant.insert(Block { location: location.clone(), node: node.clone() });
                self.add_parents(child, line);
            }
        }
    }

    /// The block that contains a value. For a value that an alias brings, that of the anchor.
    pub fn parent(&self, child: &Node) -> Option<&Block> {
        self.parents.get(&child.address)
    }
}

/// The entry of a service in one file.
pub(super) struct Declaration {
    pub document: Rc<Document>,
    pub root: Node,
    pub node: Node,
}

impl Declaration {
    /// The attribute `key`, or `Some(None)` if it is absent. `None` if `<<` brings it: an own key would then hide it.
    pub fn own(&self, key: &str) -> Option<Option<&Node>> {
        let Some(attribute) = self.node.get(key) else { return Some(None) };
        let is_own = self.document.parent(attribute)?.node.address == self.node.address;
        (is_own && attribute.tag.as_deref() != Some("reset")).then_some(Some(attribute))
    }

    /// As [`Declaration::own`], for a list. An alias of a list cannot be extended.
    pub fn own_list(&self, key: &str) -> Option<Option<&Node>> {
        self.own(key).filter(|list| list.is_none_or(|list| !list.is_alias))
    }

    /// The path of an item of the own list `key`.
    pub fn path_of(&self, key: &str, item: &Node) -> Option<Vec<String>> {
        let index = self.own_list(key)??.items().iter().position(|it| id_of(it) == id_of(item))?;
        Some(vec![key.to_owned(), index.to_string()])
    }

    /// The path and the fragment that give the declaration a variable of its own.
    pub fn variable_change(&self, name: &str, value: &str) -> Option<(Vec<String>, String)> {
        let path = |key: String| vec!["environment".to_owned(), key];
        let Some(list) = self.own("environment")?.filter(|it| matches!(it.value, yaml::Value::List(_))) else {
            return Some((path(name.to_owned()), quoted(value)));
        };
        let is_variable = |item: &Node| item.text().and_then(|text| text.split('=').next()) == Some(name);
        let key = list.items().iter().rposition(is_variable).map_or(format!("{name}="), |index| index.to_string());
        (!list.is_alias).then(|| (path(key), quoted(&format!("{name}={value}"))))
    }
}

/// The fragment for a string.
pub(super) fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

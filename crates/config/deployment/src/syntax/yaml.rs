//! Loads YAML and JSON into a tree with line numbers. Aliases and merge keys are resolved, and scalars stay text.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use saphyr_parser::{Event, Parser, ScalarStyle, ScanError, Tag};

use crate::syntax::repair;
use crate::{Input, Location, Message};

/// The maximum nesting of a document, with its aliases expanded.
const MAX_DEPTH: usize = 64;
/// The maximum size of a file with its aliases expanded, in nodes plus bytes of scalars.
const MAX_EXPANDED_SIZE: usize = 2_000_000;

/// A value. Cloning it is cheap.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Node {
    /// The line on which the value begins. For an alias, that of its anchor.
    pub location: Location,
    pub value: Value,
    /// The tag without its handle, such as `reset` for compose's `!reset`.
    pub tag: Option<Rc<str>>,
    /// Whether this is a `|` or `>` scalar, whose text begins in the line below `location`.
    pub is_block: bool,
    /// Whether this is a `|` scalar, whose lines are those of the file.
    pub is_literal: bool,
    /// Whether an alias stands for this value. An operation on the node changes the alias, and not the anchor.
    pub is_alias: bool,
    /// Whether the value is written in an anchor, so that an operation on it also changes the anchor's aliases.
    pub is_shared: bool,
    /// `None` for a node that is not written in a file, and so cannot be edited.
    pub address: Option<Address>,
    size: usize,
    depth: usize,
}

/// The position of a value in its file. It has no column, because repairs and embedding move the text within lines.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Address {
    pub line: usize,
    /// The number of keys and values that begin before this one in the line.
    index: usize,
}

impl Address {
    /// Moves to the next key or value, which begins in `line`.
    pub fn advance(&mut self, line: usize) -> Address {
        *self = if line > self.line { Address { line, index: 0 } } else { Address { index: self.index + 1, ..*self } };
        *self
    }
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Value {
    Null,
    Text(Rc<str>),
    List(Rc<[Node]>),
    /// The entries in file order, then those that `<<` adds. A duplicate key appears twice.
    Map(Rc<[Entry]>),
}

/// An entry of a map.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Entry {
    pub key: Rc<str>,
    /// The line of the key.
    pub location: Location,
    pub node: Node,
}

impl Node {
    pub fn new(location: Location, value: Value) -> Node {
        let measure = |children: &mut dyn Iterator<Item = &Node>| {
            children.fold((1, 1), |(size, depth), it| (it.size.saturating_add(size), depth.max(it.depth + 1)))
        };
        let (size, depth) = match &value {
            Value::Null => (1, 1),
            Value::Text(text) => (1 + text.len(), 1),
            Value::List(items) => measure(&mut items.iter()),
            Value::Map(entries) => {
                let (size, depth) = measure(&mut entries.iter().map(|entry| &entry.node));
                (entries.iter().fold(size, |size: usize, entry| size.saturating_add(entry.key.len())), depth)
            }
        };
        let (is_block, is_literal, is_alias, is_shared) = Default::default();
        Node { location, value, tag: None, is_block, is_literal, is_alias, is_shared, address: None, size, depth }
    }

    /// The text of a scalar.
    pub fn text(&self) -> Option<&str> {
        if let Value::Text(text) = &self.value { Some(text) } else { None }
    }

    /// The items of a list; empty for any other value.
    pub fn items(&self) -> &[Node] {
        if let Value::List(items) = &self.value { items } else { &[] }
    }

    /// The entries of a map; empty for any other value.
    pub fn entries(&self) -> &[Entry] {
        if let Value::Map(entries) = &self.value { entries } else { &[] }
    }

    /// The last entry with this key.
    pub fn entry(&self, key: &str) -> Option<&Entry> {
        self.entries().iter().rev().find(|entry| &*entry.key == key)
    }

    /// The value of the last entry with this key.
    pub fn get(&self, key: &str) -> Option<&Node> {
        self.entry(key).map(|entry| &entry.node)
    }

    /// The value below a sequence of keys.
    pub fn path(&self, keys: &[&str]) -> Option<&Node> {
        keys.iter().try_fold(self, |node, key| node.get(key))
    }
}

/// A list or map whose end has not been read yet.
struct OpenCollection {
    location: Location,
    address: Address,
    is_map: bool,
    anchor: usize,
    tag: Option<Rc<str>>,
    /// The items, or the keys and values in turn.
    children: Vec<Node>,
}

/// Parses a file, and returns its documents that are not empty.
pub(crate) fn parse(input: &Input) -> Result<Vec<Node>, Message> {
    let (syntax, help) = if repair::is_json(&input.text) {
        ("JSON", "correct the commas, quotes or brackets in this line or just before it")
    } else {
        ("YAML", "correct the indentation, quotes or brackets in this line or just before it")
    };
    let invalid = |error: ScanError| {
        Message::new(input.at(error.marker().line()), format!("invalid {syntax}: {}", error.info())).help(help)
    };
    repair::parse(&input.text, |text| parse_text(input, text, &invalid))
}

/// Whether a scalar is null.
pub(crate) fn is_null(text: &str, style: ScalarStyle) -> bool {
    style == ScalarStyle::Plain && matches!(text, "" | "~" | "null" | "Null" | "NULL")
}

fn parse_text(input: &Input, text: &str, invalid: &dyn Fn(ScanError) -> Message) -> Result<Vec<Node>, Message> {
    let file = input.at(1).file;
    let at = |line| Location { file: file.clone(), line };
    let suffix = |tag: Option<&Tag>| tag.map(|tag| Rc::from(tag.suffix.as_str()));
    let (mut documents, mut open, mut anchors) = (Vec::new(), Vec::<OpenCollection>::new(), BTreeMap::new());
    let (mut expanded_size, mut last_address) = (0, Address::default());
    let mut lines = (1..).zip(text.lines());
    for event in Parser::new_from_str(text) {
        let (event, span) = event.map_err(invalid)?;
        let location = at(span.start.line());
        let is_map = matches!(event, Event::MappingStart(..));
        let (mut node, anchor): (Node, usize) = match event {
            Event::SequenceStart(anchor, tag) | Event::MappingStart(anchor, tag) => {
                check_depth(open.len() + 1, &location)?;
                open.push(OpenCollection {
                    address: last_address.advance(location.line),
                    location,
                    is_map,
                    anchor,
                    tag: suffix(tag.as_deref()),
                    children: Vec::new(),
                });
                continue;
            }
            Event::SequenceEnd | Event::MappingEnd => {
                let OpenCollection { location, address, is_map, anchor, tag, children } =
                    open.pop().expect("events are balanced");
                let value = if is_map { Value::Map(entries(&children)?.into()) } else { Value::List(children.into()) };
                (Node { tag, address: Some(address), ..Node::new(location, value) }, anchor)
            }
            Event::Scalar(text, style, anchor, tag) => {
                let value = if is_null(&text, style) { Value::Null } else { Value::Text(Rc::from(&*text)) };
                let is_block = matches!(style, ScalarStyle::Literal | ScalarStyle::Folded);
                // An anchor or a tag can be in a line above the `|`.
                let is_literal = style == ScalarStyle::Literal
                    && lines.find(|(number, _)| *number >= location.line).is_some_and(|(_, line)| line.contains('|'));
                let address = Some(last_address.advance(location.line));
                (
                    Node { tag: suffix(tag.as_deref()), is_block, is_literal, address, ..Node::new(location, value) },
                    anchor,
                )
            }
            Event::Alias(anchor) => {
                let recursive = || Message::new(location.clone(), "this alias refers to a value that contains it");
                let node: &Node = anchors.get(&anchor).ok_or_else(recursive)?;
                check_depth(open.len() + node.depth, &location)?;
                expanded_size += node.size;
                if expanded_size > MAX_EXPANDED_SIZE {
                    let text =
                        format!("the aliases expand to more than the limit of {MAX_EXPANDED_SIZE} values and bytes");
                    return Err(Message::new(location, text).help("check the file for aliases that repeat each other"));
                }
                (Node { is_alias: true, address: Some(last_address.advance(location.line)), ..node.clone() }, 0)
            }
            _ => continue,
        };
        node.is_shared = anchor > 0 || open.iter().any(|it| it.anchor > 0);
        if anchor > 0 {
            anchors.insert(anchor, node.clone());
        }
        match open.last_mut() {
            Some(parent) => parent.children.push(node),
            None if node.value != Value::Null => documents.push(node),
            None => {}
        }
    }
    Ok(documents)
}

fn check_depth(depth: usize, location: &Location) -> Result<(), Message> {
    let too_deep = || Message::new(location.clone(), format!("the nesting exceeds the limit of {MAX_DEPTH} levels"));
    if depth > MAX_DEPTH { Err(too_deep().help("check that this is the intended file")) } else { Ok(()) }
}

/// Pairs keys and values. A map's own keys override those of `<<`, and an earlier merged map overrides a later one.
fn entries(children: &[Node]) -> Result<Vec<Entry>, Message> {
    let (mut own, mut merged) = (Vec::new(), Vec::new());
    for [key, node] in children.as_chunks().0 {
        let location = key.location.clone();
        match (&key.value, &node.value) {
            (Value::Text(key), Value::Map(entries)) if &**key == "<<" => merged.extend(entries.iter()),
            (Value::Text(key), Value::List(maps)) if &**key == "<<" => {
                merged.extend(maps.iter().flat_map(Node::entries))
            }
            (Value::Text(key), _) => own.push(Entry { key: key.clone(), location, node: node.clone() }),
            (Value::Null, _) => own.push(Entry { key: "null".into(), location, node: node.clone() }),
            _ => return Err(Message::new(location, "invalid YAML: a key must be text")),
        }
    }
    let mut keys: BTreeSet<Rc<str>> = own.iter().map(|entry| entry.key.clone()).collect();
    own.extend(merged.into_iter().filter(|entry| keys.insert(entry.key.clone())).cloned());
    Ok(own)
}

//! The values of a YAML or JSON file as they are written: with their positions, and with aliases unresolved.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::fragment::{self, Fragment};
use super::style::Style;
use super::{Refusal, scanner};
use crate::syntax::embedded;
use crate::syntax::splice::Text;
use crate::syntax::yaml::Address;

/// An index of [`Layout::values`]. A value comes after those that contain it.
pub(super) type Id = usize;

#[derive(Clone, PartialEq, Debug)]
pub(super) enum Kind {
    Null,
    Scalar(String),
    /// A `|` scalar.
    Literal(String),
    Alias(Id),
    List,
    /// The values of each key. A duplicate key has several.
    Map(BTreeMap<String, Vec<Id>>),
}

/// A value in the text.
#[derive(Debug)]
pub(super) struct Written {
    pub kind: Kind,
    /// The collection that contains the value. For the root of embedded text, the block scalar.
    pub parent: Option<Id>,
    pub root: Id,
    pub children: Vec<Id>,
    /// Whether the value is in brackets of its own.
    pub is_flow: bool,
    /// Whether any value around this one has brackets.
    pub is_in_flow: bool,
    /// The value's key or dash. For any other value, an empty range at its start.
    pub label: Range<usize>,
    /// The offset after the colon or dash, the anchor and the tag.
    pub head: usize,
    /// The anchor, with its `&`.
    pub anchor: Option<Range<usize>>,
    /// The value itself. An omitted value has an empty range at `head`.
    pub range: Range<usize>,
}

pub(super) struct Layout<'a> {
    pub text: &'a Text<'a>,
    pub values: Vec<Written>,
    pub addresses: BTreeMap<Address, Id>,
    /// The `|` scalars whose text has not been scanned, by the line of the `|`.
    pub literals: BTreeMap<usize, Id>,
    /// The style of each root.
    styles: BTreeMap<Id, Style>,
}

impl<'a> Layout<'a> {
    pub fn new(text: &'a Text<'a>) -> Result<Layout<'a>, Refusal> {
        let (addresses, literals, styles) = Default::default();
        let mut layout = Layout { text, values: Vec::new(), addresses, literals, styles };
        layout.scan(text.all, None)?;
        Ok(layout)
    }

    fn scan(&mut self, source: &str, host: Option<Id>) -> Result<(), Refusal> {
        let first = self.values.len();
        scanner::scan(self, source, host).ok_or("the file uses a form of YAML that cannot be edited")?;
        let documents = self.values[first..].chunk_by(|one, next| one.root == next.root);
        let styles: Vec<_> = documents.map(|values| (values[0].root, self.detect_style(values))).collect();
        self.styles.extend(styles);
        Ok(())
    }

    /// The value at an address. An address in the text of a block scalar is one of the embedded document.
    pub fn find(&mut self, address: Address) -> Result<Id, Refusal> {
        while !self.addresses.contains_key(&address) {
            let line = self.literals.range(..address.line).next_back().map(|(line, _)| *line);
            let host = line.and_then(|line| self.literals.remove_entry(&line));
            let host = host.filter(|(_, host)| address.line <= self.text.number(self.values[*host].range.end));
            let (line, host) = host.ok_or("the file does not have this value")?;
            if let Kind::Literal(text) = &self.values[host].kind {
                self.scan(&embedded::below_line(line, text), Some(host))?;
            }
        }
        Ok(self.addresses[&address])
    }

    pub fn style(&self, id: Id) -> &Style {
        &self.styles[&self.values[id].root]
    }

    /// The values that contain a value, from the innermost.
    pub fn ancestors(&self, id: Id) -> impl Iterator<Item = Id> {
        std::iter::successors(self.values[id].parent, |id| self.values[*id].parent)
    }

    /// The values that a map itself gives for a key.
    pub fn own(&self, map: Id, key: &str) -> &[Id] {
        if let Kind::Map(keys) = &self.values[map].kind { keys.get(key).map_or(&[], Vec::as_slice) } else { &[] }
    }

    /// Whether an alias has a key, or a map gets it through `<<`.
    pub fn inherits(&self, id: Id, key: &str) -> bool {
        let sources = |id: Id| match &self.values[id].kind {
            Kind::Alias(target) => std::slice::from_ref(target),
            Kind::List => &self.values[id].children,
            _ => self.own(id, "<<"),
        };
        let (mut pending, mut visited) = (sources(id).to_vec(), BTreeSet::new());
        while let Some(source) = pending.pop() {
            if !self.own(source, key).is_empty() {
                return true;
            }
            pending.extend(sources(source).iter().filter(|next| visited.insert(**next)));
        }
        false
    }

    /// A value as a fragment, for comparing them.
    pub fn fragment(&self, id: Id) -> Fragment {
        match &self.values[id].kind {
            Kind::Null => Fragment::null(),
            Kind::Scalar(text) | Kind::Literal(text) => Fragment::Text(text.clone()),
            Kind::Alias(target) => self.fragment(*target),
            Kind::List => fragment::list(self.values[id].children.iter().map(|item| self.fragment(*item))),
            Kind::Map(keys) => {
                Fragment::Map(keys.iter().map(|(key, ids)| (key.clone(), self.fragment(ids[ids.len() - 1]))).collect())
            }
        }
    }

    /// Takes each convention from the first value of a document that shows it.
    fn detect_style(&self, values: &[Written]) -> Style {
        let (text, root) = (self.text, &values[0]);
        let entries = || values.iter().filter(|it| !it.label.is_empty() && &text.all[it.label.clone()] != "-");
        let is_json = root.is_flow && entries().next().is_none_or(|it| text.all[it.label.start..].starts_with('"'));
        let step_of = |value: &Written| {
            let child = self.values[*value.children.first()?].label.start;
            let outer = match value.is_flow {
                true => text.indentation(value.range.start).len(),
                false => text.column(value.label.start),
            };
            text.indentation(child).get(outer..).filter(|_| text.begins_line(child))
        };
        let blocks = |is_list: bool| entries().filter(move |it| !it.is_flow && (it.kind == Kind::List) == is_list);
        let step = if root.is_flow { step_of(root) } else { blocks(false).find_map(step_of) };
        Style {
            is_json,
            is_minified: is_json && entries().next().is_some_and(|it| it.head == it.range.start),
            step: step.filter(|step| !step.is_empty()).unwrap_or("  ").into(),
            has_flush_lists: blocks(true).find_map(step_of) == Some(""),
        }
    }
}

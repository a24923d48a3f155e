//! The changes of a file's text that carry out an [`Edit`](crate::Edit).

use std::ops::Range;
use std::sync::Arc;

use super::Refusal;
use super::fragment::{Action, Fragment};
use crate::Location;
use crate::syntax::yaml::{Address, Node};

/// The changes of text that carry out an edit. Without any, a person has to make the edit.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Operations(pub(crate) Vec<Operation>);

impl Operations {
    /// Whether a person has to make the edit.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Replaces the placeholders in all texts.
    pub(crate) fn map_texts(&self, replace: &dyn Fn(&str) -> String) -> Operations {
        let map = |it: &Operation| Operation { file: it.file.clone(), step: it.step.map_texts(replace) };
        Operations(self.0.iter().map(map).collect())
    }
}

/// One change of a file. Its texts and paths may have the placeholders of
/// [`EditSite::template`](crate::EditSite::template).
///
/// A *fragment* is a value in JSON's syntax, in which a scalar may also be bare: `{value}` is written as it is, and
/// `"{value}"` as a string. It is rendered in the style of its surroundings: block YAML, flow YAML or JSON.
///
/// Of two operations on the same target, the later one counts. A scalar of YAML keeps the quotes of the one that it
/// replaces. A number in a path is an index if the value is a list, and `NAME=` stands for a new item of a list.
///
/// A node is changed where it is written, which may be in an anchor ([`Node::is_shared`]). A path never leads into an
/// anchor: an alias of a scalar is replaced, an alias of a map becomes `<<: *alias` with own keys, and a key from `<<`
/// gets an own entry. Any other change of an inherited value would have to copy it, and is refused.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Operation {
    pub file: Arc<str>,
    pub(super) step: Step,
}

/// An operation without its file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Step {
    Value { address: Address, path: Vec<String>, action: Action },
    Copy { map: Address, key: String, new_key: String, changes: Vec<(Vec<String>, Fragment)> },
    SetProperty { line: usize, value: String },
    InsertLine { line: usize, text: String },
    ReplaceInLine { line: usize, old: String, new: String },
    Splice { start: usize, end: usize, text: String },
    Invalid(Refusal),
}

impl Step {
    fn map_texts(&self, replace: &dyn Fn(&str) -> String) -> Step {
        let mut step = self.clone();
        let fill = |text: &mut String| *text = replace(text);
        match &mut step {
            Step::Value { path, action, .. } => {
                path.iter_mut().for_each(fill);
                match action {
                    Action::Set(fragment) | Action::Append(fragment) => *fragment = fragment.map_texts(replace),
                    Action::AppendLine(line) => fill(line),
                    Action::Remove => {}
                }
            }
            Step::Copy { key, new_key, changes, .. } => {
                [key, new_key].into_iter().for_each(fill);
                for (path, fragment) in changes {
                    path.iter_mut().for_each(fill);
                    *fragment = fragment.map_texts(replace);
                }
            }
            Step::SetProperty { value: text, .. } | Step::InsertLine { text, .. } | Step::Splice { text, .. } => {
                fill(text)
            }
            Step::ReplaceInLine { old, new, .. } => [old, new].into_iter().for_each(fill),
            Step::Invalid(_) => {}
        }
        step
    }
}

impl Operation {
    /// Sets the value below `path` in a YAML or JSON node to a fragment, and adds the maps that are missing. An empty
    /// path replaces the node itself.
    pub fn set(node: &Node, path: &[&str], fragment: &str) -> Operation {
        Operation::on_value(node, path, Fragment::parse(fragment).map(Action::Set))
    }

    /// As [`Operation::set`], unless that would change an anchor, whose aliases may be of other users.
    pub fn set_unshared(node: &Node, path: &[&str], fragment: &str) -> Option<Operation> {
        let mut current = node;
        for (depth, key) in (1..).zip(path) {
            let Some(next) = current.get(key).filter(|_| !current.is_shared) else { break };
            // An anchor precedes its aliases.
            let is_inherited =
                next.is_shared && next.location.file == current.location.file && next.address < current.address;
            if is_inherited {
                return (depth == path.len()).then(|| Operation::set(node, path, fragment));
            }
            current = next;
        }
        (!current.is_shared).then(|| Operation::set(node, path, fragment))
    }

    /// Adds a fragment to the end of the list below `path`, and adds the list and the maps that are missing. An equal
    /// item is added once.
    pub fn append(node: &Node, path: &[&str], fragment: &str) -> Operation {
        Operation::on_value(node, path, Fragment::parse(fragment).map(Action::Append))
    }

    /// Removes the entry below `path`, or with an empty path the node itself from its list.
    pub fn remove(node: &Node, path: &[&str]) -> Operation {
        Operation::on_value(node, path, Some(Action::Remove))
    }

    /// Adds `line` to the text below `path`, such as `extraConfig`, and adds the block scalar and the maps that are
    /// missing. Of two lines with the same text before `=`, the later one counts.
    pub fn append_line(node: &Node, path: &[&str], line: &str) -> Operation {
        Operation::on_value(node, path, Some(Action::AppendLine(line.into())))
    }

    /// Copies the entry `key` of a map, as it is after all other operations, to a new entry after it, and then applies
    /// `changes` to the copy. Each is a path below the entry with a fragment, as for [`Operation::set`].
    pub fn copy_entry(map: &Node, key: &str, new_key: &str, changes: &[(Vec<String>, String)]) -> Operation {
        let changes = changes.iter().map(|(path, fragment)| Some((path.clone(), Fragment::parse(fragment)?)));
        Operation::on_node(map, |map| {
            Some(Step::Copy { map, key: key.into(), new_key: new_key.into(), changes: changes.collect::<Option<_>>()? })
        })
    }

    /// Replaces the value of the `name = value` in a line, and keeps the name, the separator and the indentation. The
    /// line may be in a block scalar.
    pub fn set_property(location: &Location, value: &str) -> Operation {
        Operation { file: location.file.clone(), step: Step::SetProperty { line: location.line, value: value.into() } }
    }

    /// Adds a line after the line `location`, with its indentation. Of two lines with the same text before `=`, the
    /// later one counts.
    pub fn insert_line(location: &Location, line: &str) -> Operation {
        Operation { file: location.file.clone(), step: Step::InsertLine { line: location.line, text: line.into() } }
    }

    /// Replaces `old`, which must occur exactly once in the line, with `new`. `old` must hold no secret.
    pub fn replace_in_line(location: &Location, old: &str, new: &str) -> Operation {
        Operation {
            file: location.file.clone(),
            step: Step::ReplaceInLine { line: location.line, old: old.into(), new: new.into() },
        }
    }

    /// Replaces a range of bytes of [`Input::text`](crate::Input::text). Different texts for one empty range are
    /// inserted in turn.
    pub fn splice(file: &Arc<str>, range: Range<usize>, text: &str) -> Operation {
        Operation { file: file.clone(), step: Step::Splice { start: range.start, end: range.end, text: text.into() } }
    }

    fn on_value(node: &Node, path: &[&str], action: Option<Action>) -> Operation {
        let path = path.iter().map(|key| (*key).to_owned()).collect();
        Operation::on_node(node, |address| Some(Step::Value { address, path, action: action? }))
    }

    /// `step` returns `None` if a fragment is invalid.
    fn on_node(node: &Node, step: impl FnOnce(Address) -> Option<Step>) -> Operation {
        let step = match node.address {
            Some(address) => step(address).unwrap_or(Step::Invalid("the new value is not valid JSON")),
            None => Step::Invalid("the value is combined from several parts of the files"),
        };
        Operation { file: node.location.file.clone(), step }
    }
}

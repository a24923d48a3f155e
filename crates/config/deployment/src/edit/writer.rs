//! Turns the changes of values into splices of the text.

use std::collections::{BTreeMap, BTreeSet};

use super::changes::{Change, Changes};
use super::fragment::{Action, Fragment};
use super::keyed::Keyed;
use super::layout::{Id, Kind, Layout, Written};
use super::{OVERLAP, Refusal};
use crate::syntax::splice::{self, Splice};

/// The texts of the new entries that follow the entry of each value.
pub(super) type Copies = BTreeMap<Id, Keyed<String>>;

/// The splices of all changes, or of those in the value `within`. A refusal comes with its offset.
pub(super) fn write(
    layout: &Layout<'_>,
    changes: &Changes,
    copies: &Copies,
    within: Option<Id>,
) -> Result<Vec<Splice>, (usize, Refusal)> {
    let removed = changes.by_value.keys().filter(|id| changes.is_removed(**id));
    let parents = removed.chain(copies.keys()).filter_map(|id| layout.values[*id].parent);
    let changed: BTreeSet<Id> = parents.chain(changes.by_value.keys().copied()).collect();
    let is_wanted = |id: &Id| within.is_none_or(|top| *id == top || layout.ancestors(*id).any(|it| it == top));
    let mut writer = Writer { layout, changes, copies, splices: Vec::new() };
    // Nested values can end at one offset, and the additions to the inner one must come first.
    for id in changed.into_iter().rev().filter(is_wanted) {
        writer.write_value(id).map_err(|refusal| (layout.values[id].label.start, refusal))?;
    }
    Ok(writer.splices)
}

/// The text of the entry of a value with another key. `others` are the splices of the operations on lines.
pub(super) fn copy(
    layout: &Layout<'_>,
    changes: &Changes,
    others: &[Splice],
    (id, new_key): (Id, &str),
    settings: &[(Vec<String>, Fragment)],
) -> Result<String, Refusal> {
    let mut changes = changes.clone();
    for (path, fragment) in settings {
        changes.apply(layout, id, path, &Action::Set(fragment.clone()))?;
    }
    let value = &layout.values[id];
    let part = value.label.start..end_of_child(layout, value);
    let mut splices: Vec<_> =
        others.iter().filter(|it| it.range.start >= part.start && it.range.end <= part.end).cloned().collect();
    splices.extend(write(layout, &changes, &Copies::new(), Some(id)).map_err(|(_, refusal)| refusal)?);
    splices.push(Splice::new(value.label.clone(), layout.style(id).key(new_key, value.is_in_flow)));
    // A second anchor of one name would redirect the aliases below it.
    let inner = (id..layout.values.len()).take_while(|it| part.contains(&layout.values[*it].label.start));
    let anchors = inner.filter(|it| !changes.is_discarded(layout, *it) && !changes.is_removed(*it));
    for anchor in anchors.filter_map(|it| layout.values[it].anchor.clone()) {
        let has_space = layout.text.all[..anchor.start].ends_with(": ");
        splices.push(Splice::new(anchor.start - usize::from(has_space)..anchor.end, ""));
    }
    splice::apply(layout.text.all, part, splices).map_err(|_| OVERLAP)
}

/// The offset at which a sibling can follow. In a block, comments that are indented further belong to the value.
fn end_of_child(layout: &Layout<'_>, child: &Written) -> usize {
    if child.is_in_flow {
        return child.range.end;
    }
    let text = layout.text;
    let lines = text.lines_after(child.range.end).filter(|line| !text.all[line.clone()].trim().is_empty());
    let comments = lines.take_while(|line| {
        text.indentation(line.start).len() > text.column(child.label.start)
            && text.all[line.clone()].trim_start().starts_with('#')
    });
    comments.last().map_or(text.line_end(child.range.end), |line| line.end)
}

struct Writer<'a> {
    layout: &'a Layout<'a>,
    changes: &'a Changes,
    copies: &'a Copies,
    splices: Vec<Splice>,
}

impl Writer<'_> {
    fn write_value(&mut self, id: Id) -> Result<(), Refusal> {
        let (layout, changes) = (self.layout, self.changes);
        let value = &layout.values[id];
        if changes.is_discarded(layout, id) || (changes.is_removed(id) && self.copies.contains_key(&id)) {
            return Err(OVERLAP);
        }
        let empty = if value.kind == Kind::List { Fragment::List(Keyed::new()) } else { Fragment::Map(Keyed::new()) };
        let added = match changes.by_value.get(&id) {
            Some(Change::Remove) => return Ok(()),
            Some(Change::Replace(new)) => {
                self.replace(id, new);
                return Ok(());
            }
            Some(Change::Extend(added)) if *added != Fragment::null() => added,
            _ => &empty,
        };
        let last_kept = value.children.iter().rposition(|child| !changes.is_removed(*child));
        match (&value.kind, last_kept) {
            (Kind::Literal(text), _) => self.extend_literal(id, text, added),
            _ if value.is_in_flow && !value.is_flow => return Err("the map has no brackets"),
            (_, None) if value.children.is_empty() && added.children().is_empty() => {}
            (_, None) if value.is_flow || added.children().is_empty() || value.root != id => self.replace(id, added),
            (_, Some(last_kept)) if value.is_flow => self.change_flow(id, last_kept, added),
            _ => self.change_block(id, added),
        }
        Ok(())
    }

    fn replace(&mut self, id: Id, new: &Fragment) {
        let (layout, text, style) = (self.layout, self.layout.text, self.layout.style(id));
        let Written { range, head, label, is_flow, is_in_flow, children, root, parent, .. } = &layout.values[id];
        let old = &text.all[range.clone()];
        if let Some(quoted) = style.requoted(new, old).filter(|_| children.is_empty()) {
            self.splices.push(Splice::new(range.clone(), quoted));
        } else if *is_in_flow || *root == id || (*is_flow && !children.is_empty()) {
            let first = children.first().map_or(label.start, |child| layout.values[*child].label.start);
            let indentation = (style.is_json && text.begins_line(first)).then(|| text.indentation(range.start));
            let space = if old.is_empty() { " " } else { "" };
            self.splices.push(Splice::new(range.clone(), format!("{space}{}", style.flow(new, true, indentation))));
        } else {
            let is_item = parent.is_some_and(|parent| layout.values[parent].kind == Kind::List);
            let (inline, below) = style.block(new, text.column(label.start), is_item);
            let (head_end, end) = (text.line_end(*head), text.line_end(range.end));
            if is_item && inline.is_empty() && *head == label.end && range.end == end {
                self.splices.push(Splice::new(*head..end, format!(" {}", below.trim_start())));
            } else if range.start > head_end {
                self.splices.extend([Splice::insert(*head, inline), Splice::new(head_end..end, below)]);
            } else {
                // Values that are aligned in a column stay so.
                let start = if inline.is_empty() || old.is_empty() { *head } else { range.start - 1 };
                let stop = if end == head_end { range.end } else { end };
                self.splices.extend([Splice::new(start..stop, inline), Splice::insert(end, below)]);
            }
        }
    }

    fn extend_literal(&mut self, id: Id, content: &str, added: &Fragment) {
        let (text, range) = (self.layout.text, &self.layout.values[id].range);
        let mut lines = content.lines().zip(text.lines_after(range.start)).filter(|(line, _)| !line.trim().is_empty());
        let column = lines.next().map_or(0, |(line, written)| written.len().saturating_sub(line.len()));
        self.splices
            .push(Splice::insert(text.line_end(range.end), self.layout.style(id).block_children(added, column)));
    }

    fn copies_after(&self, id: Id) -> Vec<String> {
        self.copies.get(&id).iter().flat_map(|it| it.entries()).map(|(_, text)| text.clone()).collect()
    }

    fn change_block(&mut self, id: Id, added: &Fragment) {
        let (layout, text) = (self.layout, self.layout.text);
        let children = &layout.values[id].children;
        let column = text.column(layout.values[children[0]].label.start);
        for (index, child_id) in children.iter().enumerate() {
            let child = &layout.values[*child_id];
            let (start, end) = (child.label.start, text.line_end(child.range.end));
            if self.changes.is_removed(*child_id) {
                let line_break = (start - column).checked_sub(1).filter(|_| text.begins_line(start));
                // The next entry takes the position of one that follows a dash.
                let next = children.get(index + 1).filter(|next| !self.changes.is_removed(**next));
                let next =
                    next.map(|it| layout.values[*it].label.start).filter(|it| text.all[end..*it].trim().is_empty());
                self.splices.push(Splice::new(line_break.map_or(start..next.unwrap_or(end), |it| it..end), ""));
            }
            for copy in self.copies_after(*child_id) {
                let follows_gap = text.all[..start - column].ends_with("\n\n")
                    || text.all[end_of_child(layout, child)..].starts_with("\n\n");
                let gap = if follows_gap { "\n\n" } else { "\n" };
                self.splices.push(Splice::insert(end_of_child(layout, child), format!("{gap}{:column$}{copy}", "")));
            }
        }
        let end = end_of_child(layout, &layout.values[children[children.len() - 1]]);
        self.splices.push(Splice::insert(end, layout.style(id).block_children(added, column)));
    }

    fn change_flow(&mut self, id: Id, last_kept: usize, added: &Fragment) {
        let (layout, text, style) = (self.layout, self.layout.text, self.layout.style(id));
        let Written { children, range, .. } = &layout.values[id];
        let start_of = |index: usize| children.get(index).map_or(range.end - 1, |it| layout.values[*it].label.start);
        let end_of = |index: usize| layout.values[children[index]].range.end;
        let indentation = text.begins_line(start_of(last_kept)).then(|| text.indentation(start_of(last_kept)));
        let separator = indentation.map_or_else(|| format!(",{}", style.space()), |it| format!(",\n{it}"));
        for (index, child) in children.iter().enumerate() {
            let mut following = self.copies_after(*child);
            if index == last_kept {
                following.extend(style.flow_children(added, indentation.filter(|_| style.is_json)));
            }
            self.splices.extend(following.iter().map(|it| Splice::insert(end_of(index), format!("{separator}{it}"))));
        }
        // A comment between children stays. The comma that may then be left at the end is valid in YAML.
        let gap = |index: usize| &text.all[end_of(index)..start_of(index + 1)];
        let has_comments = (0..children.len()).any(|index| gap(index).contains('#'));
        for index in (0..children.len()).filter(|index| self.changes.is_removed(children[*index])) {
            if has_comments {
                let comma = gap(index).split_inclusive('\n').scan(end_of(index), |offset, line| {
                    let start = std::mem::replace(offset, *offset + line.len());
                    Some(line.split('#').next()?.find(',').map(|comma| start + comma))
                });
                self.splices.extend(comma.flatten().map(|comma| Splice::new(comma..comma + 1, "")));
            }
            let range = match index < last_kept {
                _ if has_comments => start_of(index)..end_of(index),
                true => start_of(index)..start_of(index + 1),
                false => end_of(index - 1)..end_of(index),
            };
            self.splices.push(Splice::new(range, ""));
        }
    }
}

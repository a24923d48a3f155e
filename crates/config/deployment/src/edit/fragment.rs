//! The values that operations write into YAML and JSON.

use std::collections::BTreeMap;

use super::keyed::Keyed;
use super::lines::name_of;
use super::{Refusal, WRONG_TYPE};

/// A value that is not in the file yet.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Fragment {
    /// A scalar whose type the reader of the file decides.
    Bare(String),
    /// A string.
    Text(String),
    /// An alias, with its `*`.
    Alias(String),
    /// The lines of a block scalar, by the names that they set.
    Lines(Keyed<String>),
    /// The items, by their [`Fragment::identity`].
    List(Keyed<Fragment>),
    Map(Keyed<Fragment>),
}

/// The change of one value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Action {
    Set(Fragment),
    Append(Fragment),
    AppendLine(String),
    Remove,
}

impl Fragment {
    pub fn null() -> Fragment {
        Fragment::Bare("null".into())
    }

    /// Parses the syntax that [`Operation`](super::Operation) describes.
    pub fn parse(text: &str) -> Option<Fragment> {
        let mut rest = text.trim();
        if !rest.starts_with(['{', '[', '"']) || placeholder_length(rest).is_some() {
            return Some(Fragment::Bare(rest.into()));
        }
        parse_value(&mut rest, 0).filter(|_| rest.is_empty())
    }

    /// Replaces the placeholders. Only a bare scalar can become a value of another type.
    pub fn map_texts(&self, replace: &dyn Fn(&str) -> String) -> Fragment {
        match self {
            Fragment::Bare(text) => Fragment::parse(&replace(text)).unwrap_or_else(|| Fragment::Text(replace(text))),
            Fragment::Text(text) => Fragment::Text(replace(text)),
            Fragment::Alias(_) | Fragment::Lines(_) => self.clone(),
            Fragment::List(items) => list(items.entries().iter().map(|(_, item)| item.map_texts(replace))),
            Fragment::Map(map) => {
                Fragment::Map(map.entries().iter().map(|(key, it)| (replace(key), it.map_texts(replace))).collect())
            }
        }
    }

    /// A text that equal values share, whatever their quotes and the order of their keys.
    pub fn identity(&self) -> String {
        match self {
            Fragment::Bare(text) | Fragment::Text(text) | Fragment::Alias(text) => format!("{text:?}"),
            Fragment::Lines(lines) => format!("{:?}", join_lines(lines)),
            Fragment::List(items) => format!("[{}]", items.entries().iter().map(|it| &*it.0).collect::<String>()),
            Fragment::Map(map) => {
                let sorted: BTreeMap<_, _> = map.entries().iter().map(|(key, it)| (key, it.identity())).collect();
                format!("{{{}}}", sorted.iter().map(|(key, value)| format!("{key:?}{value}")).collect::<String>())
            }
        }
    }

    /// The entries of a map or the items of a list.
    pub fn children(&self) -> &[(String, Fragment)] {
        if let Fragment::List(children) | Fragment::Map(children) = self { children.entries() } else { &[] }
    }

    /// Changes the value below `path`. Null becomes the map, list or text that is needed.
    pub fn apply(&mut self, path: &[String], action: &Action) -> Result<(), Refusal> {
        if *self == Fragment::null() {
            *self = match (path, action) {
                (_, Action::Remove) => return Ok(()),
                ([], Action::Append(_)) => Fragment::List(Keyed::new()),
                ([name], Action::Set(_)) if name.ends_with('=') => Fragment::List(Keyed::new()),
                ([], Action::AppendLine(_)) => Fragment::Lines(Keyed::new()),
                _ => Fragment::Map(Keyed::new()),
            };
        }
        match (self, path, action) {
            (value, [], Action::Set(new)) => *value = new.clone(),
            (Fragment::List(items), [], Action::Append(item)) => {
                _ = items.get_or_insert(&item.identity(), item.clone())
            }
            (Fragment::List(items), [name], Action::Set(item)) if name.ends_with('=') => {
                items.insert(name, item.clone())
            }
            (Fragment::Lines(lines), [], Action::AppendLine(line)) => lines.insert(name_of(line), line.clone()),
            (Fragment::Map(map), [key, rest @ ..], Action::Remove) if rest.is_empty() || !map.contains(key) => {
                map.remove(key)
            }
            (Fragment::Map(map), [key, rest @ ..], _) => {
                map.get_or_insert(key, Fragment::null()).apply(rest, action)?
            }
            _ => return Err(WRONG_TYPE),
        }
        Ok(())
    }
}

/// The text of a block scalar.
pub(super) fn join_lines(lines: &Keyed<String>) -> String {
    lines.entries().iter().flat_map(|(_, line)| [line, "\n"]).collect()
}

/// A list that keeps equal items.
pub(super) fn list(items: impl IntoIterator<Item = Fragment>) -> Fragment {
    let mut keyed = Keyed::new();
    for (index, item) in items.into_iter().enumerate() {
        let identity = item.identity();
        keyed.insert(&if keyed.contains(&identity) { format!("{identity}{index}") } else { identity }, item);
    }
    Fragment::List(keyed)
}

/// The length of the placeholder with which a text begins.
fn placeholder_length(text: &str) -> Option<usize> {
    let name = text.strip_prefix('{')?;
    let length = name.find(|c: char| !c.is_ascii_alphanumeric() && c != '_')?;
    (length > 0 && name[length..].starts_with('}')).then_some(length + 2)
}

fn consume(rest: &mut &str, token: char) -> bool {
    rest.trim_start().strip_prefix(token).map(|after| *rest = after).is_some()
}

fn parse_value(rest: &mut &str, depth: usize) -> Option<Fragment> {
    const MAX_DEPTH: usize = 32;
    *rest = rest.trim_start();
    let is_map = rest.starts_with('{') && placeholder_length(rest).is_none();
    if !is_map && !rest.starts_with('[') {
        return parse_scalar(rest, ",]}");
    }
    *rest = rest.get(1..).filter(|_| depth < MAX_DEPTH)?;
    let (mut keys, mut values) = (Vec::new(), Vec::new());
    while !consume(rest, if is_map { '}' } else { ']' }) {
        (values.is_empty() || consume(rest, ',')).then_some(())?;
        if is_map {
            let (Fragment::Bare(key) | Fragment::Text(key)) = parse_scalar(rest, ":,]}")? else { return None };
            keys.push(consume(rest, ':').then_some(key)?);
        }
        values.push(parse_value(rest, depth + 1)?);
    }
    Some(if is_map { Fragment::Map(keys.into_iter().zip(values).collect()) } else { list(values) })
}

fn parse_scalar(rest: &mut &str, delimiters: &str) -> Option<Fragment> {
    let text = rest.trim_start();
    if text.starts_with('"') {
        let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
        let string = strings.next()?.ok()?;
        *rest = &text[strings.byte_offset()..];
        return Some(Fragment::Text(string));
    }
    *rest = text;
    while let Some(next) = rest.chars().next().filter(|next| !delimiters.contains(*next)) {
        *rest = &rest[placeholder_length(rest).unwrap_or(next.len_utf8())..];
    }
    let bare = text[..text.len() - rest.len()].trim_end();
    (!bare.is_empty()).then(|| Fragment::Bare(bare.into()))
}

//! Finds the position of each value, by following the parser's events through the text.
//!
//! The parser's own spans do not serve: they count characters of the repaired text, include comments, and omit dashes.

use std::collections::BTreeMap;
use std::ops::Range;

use saphyr_parser::{Event, Parser, ScalarStyle};

use super::layout::{Id, Kind, Layout, Written};
use crate::syntax::repair;
use crate::syntax::yaml::{Address, is_null};

/// Adds the documents of `source`, which is the layout's whole text or that of the block scalar `host`.
pub(super) fn scan(layout: &mut Layout<'_>, source: &str, host: Option<Id>) -> Option<()> {
    let position = host.map_or(0, |host| layout.text.line_end(layout.values[host].range.start));
    let events = |text: &str| {
        let events = Parser::new_from_str(text).map(|it| it.map(|(event, span)| (owned(event), span.start.line())));
        events.collect::<Result<Vec<_>, _>>()
    };
    let parse = |text: &str| repair::parse(text, events);
    // Maven replaces `@name@` before Spring parses the file, and YAML allows no `@` at the start of a value.
    let events = parse(source).or_else(|_| parse(&source.replace('@', "_"))).ok()?;
    let text = layout.text.all;
    let mut scanner = Scanner { layout, text, position, host, open: Vec::new(), anchors: BTreeMap::new() };
    let mut address = Address::default();
    for (token, line) in events {
        match token {
            Token::Value(value) => {
                let id = scanner.scan_value(value)?;
                scanner.layout.addresses.insert(address.advance(line), id);
            }
            Token::End => scanner.close()?,
            Token::Document => scanner.skip_markers(),
            Token::Other => {}
        }
    }
    Some(())
}

enum Token {
    Document,
    Value(Start),
    End,
    Other,
}

/// The start of a value. An alias has the number of its anchor in place of an [`Id`].
struct Start {
    kind: Kind,
    /// The style of a scalar, and its number of characters other than white space.
    scalar: Option<(ScalarStyle, usize)>,
    anchor: usize,
    has_tag: bool,
}

fn owned(event: Event<'_>) -> Token {
    let (kind, scalar, anchor, tag) = match event {
        Event::DocumentStart(_) => return Token::Document,
        Event::SequenceEnd | Event::MappingEnd => return Token::End,
        Event::Alias(anchor) => (Kind::Alias(anchor), None, 0, None),
        Event::SequenceStart(anchor, tag) => (Kind::List, None, anchor, tag),
        Event::MappingStart(anchor, tag) => (Kind::Map(BTreeMap::new()), None, anchor, tag),
        Event::Scalar(text, style, anchor, tag) => {
            let length = text.chars().filter(|c| !c.is_ascii_whitespace()).count();
            let kind = match style {
                _ if is_null(&text, style) => Kind::Null,
                ScalarStyle::Literal => Kind::Literal(text.into_owned()),
                _ => Kind::Scalar(text.into_owned()),
            };
            (kind, Some((style, length)), anchor, tag)
        }
        _ => return Token::Other,
    };
    Token::Value(Start { kind, scalar, anchor, has_tag: tag.is_some() })
}

struct Scanner<'a, 'b> {
    layout: &'b mut Layout<'a>,
    text: &'a str,
    /// The end of the last token.
    position: usize,
    host: Option<Id>,
    /// The collections that have not ended, each with the key whose value comes next.
    open: Vec<(Id, Option<Id>)>,
    anchors: BTreeMap<usize, Id>,
}

impl<'a> Scanner<'a, '_> {
    /// The text from the next token on.
    fn peek(&self) -> &'a str {
        let mut rest = self.text[self.position..].trim_ascii_start();
        while rest.starts_with('#') {
            rest = rest.trim_start_matches(|c| c != '\n').trim_ascii_start();
        }
        rest
    }

    fn next_offset(&self) -> usize {
        self.text.len() - self.peek().len()
    }

    fn take(&mut self, length: usize) -> Range<usize> {
        let start = self.next_offset();
        self.position = start + length;
        start..self.position
    }

    fn consume(&mut self, token: &str) -> Option<Range<usize>> {
        self.peek().starts_with(token).then(|| self.take(token.len()))
    }

    /// Takes an anchor, an alias or a tag.
    fn take_word(&mut self) -> Range<usize> {
        let rest = self.peek();
        self.take(rest.find(|c: char| c.is_ascii_whitespace() || ",[]{}".contains(c)).unwrap_or(rest.len()))
    }

    fn skip_markers(&mut self) {
        while self.consume("...").is_some() {}
        while self.peek().starts_with('%') {
            self.position = self.layout.text.line_end(self.next_offset());
        }
        self.consume("---");
    }

    fn scan_value(&mut self, Start { mut kind, scalar, anchor: anchor_number, has_tag }: Start) -> Option<Id> {
        let id = self.layout.values.len();
        let (parent, key) = self.open.last().map_or((None, None), |(parent, key)| (Some(*parent), *key));
        let container = parent.map(|parent| &self.layout.values[parent]);
        let (root, is_in_flow) = container.map_or((id, false), |it| (it.root, it.is_flow || it.is_in_flow));
        let is_item = container.is_some_and(|it| it.kind == Kind::List);
        let label = match key {
            Some(key) => {
                self.consume(":").map(|_| self.layout.values[key].label.start..self.layout.values[key].range.end)?
            }
            None if is_item && !is_in_flow => self.consume("-")?,
            None => {
                self.consume(",");
                let is_explicit_key = self.peek().strip_prefix('?').is_some_and(|it| it.starts_with([' ', '\n']));
                (!is_explicit_key).then(|| self.next_offset()).map(|start| start..start)?
            }
        };
        let properties: Vec<_> =
            [anchor_number > 0, has_tag].iter().filter(|it| **it).map(|_| self.take_word()).collect();
        let anchor = properties.into_iter().find(|word| self.text[word.start..].starts_with('&'));
        let head = self.position;
        let is_flow = scalar.is_none() && self.peek().starts_with(if kind == Kind::List { '[' } else { '{' });
        let range = match (&mut kind, scalar) {
            (Kind::Null, _) if !["~", "null", "Null", "NULL"].iter().any(|it| self.is_next_value(it)) => head..head,
            (_, Some((style, length))) => self.take_scalar(style, length)?,
            (Kind::Alias(target), _) => {
                *target = *self.anchors.get(target)?;
                self.take_word()
            }
            _ if is_flow => self.take(1),
            _ => self.next_offset()..self.next_offset(),
        };
        if matches!(kind, Kind::Literal(_)) {
            self.layout.literals.insert(self.layout.text.number(range.start), id);
        }
        self.anchors.insert(anchor_number, id);
        let is_collection = matches!(kind, Kind::List | Kind::Map(_));
        let (children, parent) = (Vec::new(), parent.or(self.host));
        self.layout.values.push(Written {
            kind,
            parent,
            root,
            children,
            is_flow,
            is_in_flow,
            label,
            head,
            anchor,
            range,
        });
        self.attach(id, is_item);
        self.open.extend(is_collection.then_some((id, None)));
        Some(id)
    }

    /// Whether the next token is this word, and is not the key that follows an omitted value.
    fn is_next_value(&self, word: &str) -> bool {
        let after = self.peek().strip_prefix(word).map(|after| after.trim_start_matches([' ', '\t']));
        let is_key =
            self.open.last().is_some_and(|(id, key)| key.is_none() && self.layout.values[*id].kind != Kind::List);
        after.is_some_and(|it| it.is_empty() || it.starts_with(['\n', '#', ',', ']', '}']) || is_key)
    }

    /// Makes a value the next item, key or value of the open collection.
    fn attach(&mut self, id: Id, is_item: bool) {
        let Some((parent, pending_key)) = self.open.last_mut() else { return };
        if !is_item {
            let Some(key) = pending_key.take() else { return *pending_key = Some(id) };
            let (Kind::Scalar(name) | Kind::Literal(name)) = (match self.layout.values[key].kind {
                Kind::Alias(target) => self.layout.values[target].kind.clone(),
                ref kind => kind.clone(),
            }) else {
                return self.layout.values[*parent].children.push(id);
            };
            if let Kind::Map(keys) = &mut self.layout.values[*parent].kind {
                keys.entry(name).or_default().push(id);
            }
        }
        self.layout.values[*parent].children.push(id);
    }

    fn take_scalar(&mut self, style: ScalarStyle, length: usize) -> Option<Range<usize>> {
        let rest = self.peek();
        // Without quotes, the value has the characters of the text, and only other white space.
        let end_of_characters = |start: usize| {
            let mut characters = rest[start..].char_indices().filter(|(_, c)| !c.is_ascii_whitespace());
            characters.nth(length.checked_sub(1)?).map(|(offset, last)| start + offset + last.len_utf8())
        };
        let end = match style {
            ScalarStyle::Plain => end_of_characters(0)?,
            ScalarStyle::SingleQuoted => quoted_length(rest, "''", '\'')?,
            ScalarStyle::DoubleQuoted => quoted_length(rest, "\\", '"')?,
            ScalarStyle::Literal | ScalarStyle::Folded => {
                let header = rest.split('\n').next()?;
                let end = end_of_characters(header.len()).unwrap_or(header.len());
                // With `+`, the empty lines at the end belong to the value.
                let blank = &rest[end..rest.len() - rest[end..].trim_ascii_start().len()];
                let keeps_lines = header.split(' ').next()?.contains('+');
                end + blank.rfind('\n').filter(|_| keeps_lines).unwrap_or(0)
            }
        };
        Some(self.take(end))
    }

    fn close(&mut self) -> Option<()> {
        let (id, _) = self.open.pop()?;
        if self.layout.values[id].is_flow {
            self.consume(",");
            self.consume("]").or_else(|| self.consume("}"))?;
        }
        self.layout.values[id].range.end = self.position;
        Some(())
    }
}

/// The length of the quoted scalar with which a text begins. An escape sequence has two characters.
fn quoted_length(text: &str, escape: &str, quote: char) -> Option<usize> {
    let mut characters = text.strip_prefix(quote)?.chars();
    loop {
        if characters.as_str().starts_with(escape) {
            characters.nth(1);
        } else if characters.next()? == quote {
            return Some(text.len() - characters.as_str().len());
        }
    }
}

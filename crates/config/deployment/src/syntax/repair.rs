//! Rewrites the text that real parsers accept and ours does not. Lines and values stay the same.

use std::collections::BTreeSet;

use saphyr_parser::{Event, Parser};

use crate::syntax::splice::{self, Splice};

/// Whether a text begins as a JSON object or array does.
pub(crate) fn is_json(text: &str) -> bool {
    let mut characters = text.chars().filter(|c| !c.is_ascii_whitespace());
    matches!((characters.next(), characters.next()), (Some('{'), Some('"' | '}')) | (Some('['), Some('{' | '"' | ']')))
}

/// Calls a parser of YAML with the repaired text.
pub(crate) fn parse<T, E>(text: &str, parse: impl Fn(&str) -> Result<T, E>) -> Result<T, E> {
    // YAML restricts tabs. In JSON a tab is only ever white space.
    let json = is_json(text).then(|| join_surrogates(text).replace('\t', " "));
    let text = json.as_deref().unwrap_or(text);
    parse(text).or_else(|error| indent_closing_brackets(text).map_or(Err(error), |text| parse(&text)))
}

/// Indents the lines that only close a list or map; `None` if there are none. YAML forbids such a line at the indentation of
/// its key, but Prettier writes it, and the parsers of compose and Kubernetes accept it.
fn indent_closing_brackets(text: &str) -> Option<String> {
    let has_only_brackets = |line: &str| {
        let code = line.split('#').next().unwrap_or(line).trim();
        code.starts_with([']', '}']) && code.chars().all(|c| "]}, ".contains(c))
    };
    let candidates = (1..).zip(text.lines()).filter(|(_, line)| has_only_brackets(line)).map(|(number, _)| number);
    let candidates: BTreeSet<usize> = candidates.collect();
    // Such a line may also be part of a scalar, so the parser decides which of them close something.
    let trial = indent(text, &candidates)?;
    let events = Parser::new_from_str(&trial).map_while(Result::ok);
    let ends =
        events.filter(|(event, span)| matches!(event, Event::SequenceEnd | Event::MappingEnd) && !span.is_empty());
    indent(text, &ends.map(|(_, span)| span.start.line()).filter(|line| candidates.contains(line)).collect())
}

/// Indents the lines with these numbers; `None` if there are none.
fn indent(text: &str, numbers: &BTreeSet<usize>) -> Option<String> {
    if numbers.is_empty() {
        return None;
    }
    let lines = (1..).zip(text.split_inclusive('\n'));
    Some(lines.flat_map(|(number, line)| [if numbers.contains(&number) { "        " } else { "" }, line]).collect())
}

/// Replaces each pair of escaped UTF-16 surrogates (RFC 8259, section 7) with YAML's escape of their character, and a
/// single surrogate with that of the replacement character.
fn join_surrogates(text: &str) -> String {
    const ESCAPE_LENGTH: usize = r"\u0000".len();
    let surrogate = |offset: usize| {
        let digits = text.get(offset..offset + ESCAPE_LENGTH)?.strip_prefix(r"\u")?;
        u16::from_str_radix(digits, 16).ok().filter(|unit| (0xD800..0xE000).contains(unit))
    };
    let (mut splices, mut end) = (Vec::new(), 0);
    for (start, _) in text.match_indices('\\') {
        if start < end {
            continue;
        }
        end = start + 2;
        let Some(first) = surrogate(start) else { continue };
        let units = [first].into_iter().chain(surrogate(start + ESCAPE_LENGTH));
        let character = char::decode_utf16(units).next().and_then(Result::ok).unwrap_or(char::REPLACEMENT_CHARACTER);
        end = start + ESCAPE_LENGTH * character.len_utf16();
        splices.push(Splice::new(start..end, format!(r"\U{:08X}", u32::from(character))));
    }
    splice::apply(text, 0..text.len(), splices).expect("the escapes do not overlap")
}

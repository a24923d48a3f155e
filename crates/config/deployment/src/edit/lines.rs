//! Turns the operations on lines and on ranges of bytes into splices.

use std::collections::BTreeMap;
use std::ops::Range;

use super::Refusal;
use super::keyed::Keyed;
use crate::syntax::splice::{Splice, Text};

const NO_LINE: Refusal = "the file does not have this line";

/// The name that a line sets.
pub(super) fn name_of(line: &str) -> &str {
    line.split_once('=').or_else(|| line.split_once(": ")).map_or(line, |(name, _)| name).trim()
}

/// The changes of a file that need no parser.
pub(super) struct LineChanges<'a> {
    text: &'a Text<'a>,
    /// The texts for each range. Only an empty range can have several.
    replacements: BTreeMap<(usize, usize), Keyed<String>>,
    /// The lines that are added at each offset.
    insertions: BTreeMap<usize, Keyed<String>>,
}

impl<'a> LineChanges<'a> {
    pub fn new(text: &'a Text<'a>) -> LineChanges<'a> {
        LineChanges { text, replacements: BTreeMap::new(), insertions: BTreeMap::new() }
    }

    pub fn into_splices(self) -> Vec<Splice> {
        let insertions = self.insertions.into_iter().map(|(offset, lines)| ((offset, offset), lines));
        let splice = |((start, end), texts): (_, Keyed<String>)| {
            Splice::new(start..end, texts.entries().iter().map(|(_, text)| &**text).collect::<String>())
        };
        self.replacements.into_iter().chain(insertions).map(splice).collect()
    }

    pub fn splice(&mut self, range: Range<usize>, text: &str) -> Result<(), Refusal> {
        self.text.all.get(range.clone()).ok_or("the file does not have this range")?;
        self.replace(if range.is_empty() { text } else { "" }, range, text);
        Ok(())
    }

    fn replace(&mut self, key: &str, range: Range<usize>, text: &str) {
        self.replacements.entry((range.start, range.end)).or_insert_with(Keyed::new).insert(key, text.into());
    }

    pub fn set_property(&mut self, number: usize, value: &str) -> Result<(), Refusal> {
        let line = self.continued_line(number)?;
        let range = value_range(&self.text.all[line.clone()]).ok_or("the line is not of the form `name=value`")?;
        if value.contains('\n') {
            return Err("the value has a line break");
        }
        self.replace("", line.start + range.start..line.start + range.end, value);
        Ok(())
    }

    pub fn insert_line(&mut self, number: usize, new: &str) -> Result<(), Refusal> {
        let line = self.continued_line(number)?;
        let indented = |line_break: &str| format!("{line_break}{}", self.text.indentation(line.start));
        let text = match line.start == self.text.all.len() {
            true => format!("{new}\n"),
            false if is_continued(&self.text.all[line.clone()]) => format!("{}{new}", indented("\n\n")),
            false => format!("\n{new}").replace('\n', &indented("\n")),
        };
        self.insertions.entry(line.end).or_insert_with(Keyed::new).insert(name_of(new), text);
        Ok(())
    }

    pub fn replace_in_line(&mut self, number: usize, old: &str, new: &str) -> Result<(), Refusal> {
        let range = self.text.line(number).ok_or(NO_LINE)?;
        let line = &self.text.all[range.clone()];
        let offset = line.find(old).filter(|first| line.rfind(old) == Some(*first));
        let start = range.start + offset.ok_or("the line does not have the old text exactly once")?;
        self.replace("", start..start + old.len(), new);
        Ok(())
    }

    /// A line with those that a backslash joins to it.
    fn continued_line(&self, number: usize) -> Result<Range<usize>, Refusal> {
        let first = self.text.line(number).ok_or(NO_LINE)?;
        let mut last = first.clone();
        if !self.text.all[first.clone()].trim_start().starts_with(['#', '!']) {
            let mut following = self.text.lines_after(first.start);
            while let Some(next) = following.next().filter(|_| is_continued(&self.text.all[last.clone()])) {
                last = next;
            }
        }
        Ok(first.start..last.end)
    }
}

fn is_continued(line: &str) -> bool {
    (line.len() - line.trim_end_matches('\\').len()) % 2 == 1
}

/// The value in a line of properties, of `.env`, of `rabbitmq.conf` or of a list in YAML, without quotes and comment.
fn value_range(line: &str) -> Option<Range<usize>> {
    let entry = line.trim_start();
    let entry = ["export ", "- "].iter().find_map(|prefix| entry.strip_prefix(prefix)).unwrap_or(entry).trim_start();
    let name_length =
        entry.find(['=', ':', ' ', '\t']).filter(|length| *length > 0 && !entry.starts_with(['#', '!']))?;
    let (name, rest) = entry.split_at(name_length);
    let rest = rest.trim_start();
    let value = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start();
    let start = line.len() - value.len();
    let quote_of = |text: &str| text.chars().next().filter(|first| matches!(first, '"' | '\''));
    if let Some(quote) = quote_of(name).filter(|quote| !name[1..].ends_with(*quote)) {
        return Some(start..start + value.find(quote)?);
    }
    if let Some(quote) = quote_of(value) {
        let length = value[1..].find(quote).filter(|length| !value[..=*length].ends_with('\\'))?;
        return Some(start + 1..start + 1 + length);
    }
    let comment = [" #", "\t#"].iter().filter_map(|mark| value.find(mark)).min();
    Some(start..start + value[..comment.unwrap_or(value.len())].trim_end().len())
}

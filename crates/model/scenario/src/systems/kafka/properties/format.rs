//! Parses Java's properties format, following `java.util.Properties.load`.

use std::iter::Peekable;
use std::str::Chars;

/// A line such as `num.partitions=6`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Property {
    /// The line on which the property begins, from 1.
    pub line: usize,
    /// The name, with its escapes resolved.
    pub name: String,
    /// The untrimmed value. Kafka trims it later.
    pub value: String,
}

/// Parses all properties in file order, including those that a later one overrides.
///
/// # Errors
/// The line of an invalid escape sequence.
pub fn parse(text: &str) -> Result<Vec<Property>, usize> {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let mut properties = Vec::new();
    let mut lines = (1..).zip(text.split('\n'));
    while let Some((line, first)) = lines.next() {
        let first = first.trim_start_matches(is_blank);
        if first.is_empty() || first.starts_with(['#', '!']) {
            continue;
        }
        let mut logical_line = first.to_owned();
        while logical_line.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1 {
            logical_line.pop();
            let Some((_, next)) = lines.next() else { break };
            logical_line.push_str(next.trim_start_matches(is_blank));
        }
        let mut rest = logical_line.chars().peekable();
        let name = unescape_until(&mut rest, |c| is_blank(c) || is_separator(c)).ok_or(line)?;
        while rest.next_if(|c| is_blank(*c)).is_some() {}
        if rest.next_if(|c| is_separator(*c)).is_some() {
            while rest.next_if(|c| is_blank(*c)).is_some() {}
        }
        let value = unescape_until(&mut rest, |_| false).ok_or(line)?;
        properties.push(Property { line, name, value });
    }
    Ok(properties)
}

fn is_blank(c: char) -> bool {
    matches!(c, ' ' | '\t' | '\u{c}')
}

fn is_separator(c: char) -> bool {
    matches!(c, '=' | ':')
}

/// Unescapes the text up to the first unescaped character for which `is_end` is true. Returns `None` at an invalid escape
/// sequence.
fn unescape_until(rest: &mut Peekable<Chars<'_>>, is_end: impl Fn(char) -> bool) -> Option<String> {
    // Java's characters are UTF-16 code units, so an escaped emoji has two.
    let mut units = Vec::new();
    let push = |units: &mut Vec<u16>, c: char| units.extend(c.encode_utf16(&mut [0; 2]).iter());
    while let Some(c) = rest.next_if(|c| !is_end(*c)) {
        match c {
            '\\' => match rest.next()? {
                'u' => units.push((0..4).try_fold(0, |code, _| Some(code << 4 | rest.next()?.to_digit(16)? as u16))?),
                't' => push(&mut units, '\t'),
                'n' => push(&mut units, '\n'),
                'r' => push(&mut units, '\r'),
                'f' => push(&mut units, '\u{c}'),
                other => push(&mut units, other),
            },
            other => push(&mut units, other),
        }
    }
    Some(String::from_utf16_lossy(&units))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn pairs(text: &str) -> Vec<(usize, String, String)> {
        let properties = parse(text).unwrap_or_else(|line| panic!("line {line}"));
        properties.into_iter().map(|it| (it.line, it.name, it.value)).collect()
    }

    #[test]
    fn a_file_is_read_as_java_reads_it() {
        let text = "# comment\n  ! another \\\n\na=1\n b : 2 \nc   3\nd\n\\:e\\ f=g=h\n\
                    log.dirs=/one,\\\n    /two\n#x=\\\n\\u00e9=\\ud83d\\ude00\\t\\q\\\\\nlast=end\\";
        let expected = [
            (4, "a", "1"),
            (5, "b", "2 "),
            (6, "c", "3"),
            (7, "d", ""),
            (8, ":e f", "g=h"),
            (9, "log.dirs", "/one,/two"),
            (12, "é", "😀\tq\\"),
            (13, "last", "end"),
        ];
        assert_eq!(pairs(text), expected.map(|(line, name, value)| (line, name.to_owned(), value.to_owned())));
    }

    #[test]
    fn crlf_line_endings_parse_like_lf() {
        assert_eq!(pairs("a=1,\\\r\n  2\r\nb\r\n"), pairs("a=1,\\\n  2\nb\n"));
    }

    #[test]
    fn an_invalid_escape_is_rejected_with_its_line() {
        assert_eq!(parse("a=1\nb=\\u12"), Err(2));
        assert_eq!(parse("a\\u00gg=1"), Err(1));
    }

    proptest! {
        #[test]
        fn any_text_gives_ordered_properties_or_a_valid_error_line(text in "[ab =:#!\\\\u0\\n\\t]{0,40}") {
            let lines = text.split('\n').count();
            match parse(&text) {
                Ok(properties) => prop_assert!(properties.windows(2).all(|two| two[0].line < two[1].line)),
                Err(line) => prop_assert!((1..=lines).contains(&line)),
            }
        }
    }
}

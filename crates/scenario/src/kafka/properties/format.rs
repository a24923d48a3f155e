//! Java's properties format, after `java.util.Properties.load`.

use std::iter::Peekable;
use std::str::Chars;

/// A line such as `num.partitions=6`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Property {
    /// Where it begins, from 1.
    pub line: usize,
    /// Its name.
    pub name: String,
    /// Its value, as it is in the file: Kafka trims what it reads.
    pub value: String,
}

/// All properties of a file in order, also those that a later one replaces.
///
/// # Errors
/// The line of an escape that is none.
pub fn parse(text: &str) -> Result<Vec<Property>, usize> {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let mut properties = Vec::new();
    let mut lines = (1..).zip(text.split('\n'));
    while let Some((line, first)) = lines.next() {
        let first = first.trim_start_matches(is_blank);
        if first.is_empty() || first.starts_with(['#', '!']) {
            continue;
        }
        let mut whole = first.to_owned();
        while whole.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1 {
            whole.pop();
            let Some((_, next)) = lines.next() else { break };
            whole.push_str(next.trim_start_matches(is_blank));
        }
        let mut rest = whole.chars().peekable();
        let name = unescaped(&mut rest, |c| is_blank(c) || is_separator(c)).ok_or(line)?;
        while rest.next_if(|c| is_blank(*c)).is_some() {}
        if rest.next_if(|c| is_separator(*c)).is_some() {
            while rest.next_if(|c| is_blank(*c)).is_some() {}
        }
        let value = unescaped(&mut rest, |_| false).ok_or(line)?;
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

/// The text before the first character that `ends` it, unless that is escaped. None at an escape that is none.
fn unescaped(rest: &mut Peekable<Chars<'_>>, ends: impl Fn(char) -> bool) -> Option<String> {
    // Java's characters are units of UTF-16: an escaped emoji has two.
    let mut units = Vec::new();
    let push = |units: &mut Vec<u16>, c: char| units.extend(c.encode_utf16(&mut [0; 2]).iter());
    while let Some(c) = rest.next_if(|c| !ends(*c)) {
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
        let wanted = [
            (4, "a", "1"),
            (5, "b", "2 "),
            (6, "c", "3"),
            (7, "d", ""),
            (8, ":e f", "g=h"),
            (9, "log.dirs", "/one,/two"),
            (12, "é", "😀\tq\\"),
            (13, "last", "end"),
        ];
        assert_eq!(pairs(text), wanted.map(|(line, name, value)| (line, name.to_owned(), value.to_owned())));
    }

    #[test]
    fn the_end_of_a_line_may_be_windows_own() {
        assert_eq!(pairs("a=1,\\\r\n  2\r\nb\r\n"), pairs("a=1,\\\n  2\nb\n"));
    }

    #[test]
    fn an_escape_that_is_none_is_refused_with_its_line() {
        assert_eq!(parse("a=1\nb=\\u12"), Err(2));
        assert_eq!(parse("a\\u00gg=1"), Err(1));
    }

    proptest! {
        #[test]
        fn any_text_can_be_read(text in "[ab =:#!\\\\u0\\n\\t]{0,40}") {
            let lines = text.split('\n').count();
            match parse(&text) {
                Ok(properties) => prop_assert!(properties.windows(2).all(|two| two[0].line < two[1].line)),
                Err(line) => prop_assert!((1..=lines).contains(&line)),
            }
        }
    }
}

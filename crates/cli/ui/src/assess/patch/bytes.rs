//! Encodes an edited text as its file is encoded.

use encoding::Charset;
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// Returns the bytes of a file whose decoded text changes from `before` to `after`. An unchanged line keeps its line
/// ending, and a new one gets that of the line in whose place it stands.
pub fn edited(original: &[u8], charset: Charset, before: &str, after: &str) -> Result<Vec<u8>, &'static str> {
    const CHANGED: &str = "it changed during the assessment; assess it again";
    if charset.decode(original).as_deref() != Ok(before) {
        return Err(CHANGED);
    }
    let text = with_endings(&charset.decode_verbatim(original).or(Err(CHANGED))?, before, after);
    charset.encode_like(original, &text).ok_or("Latin-1 lacks a new character")
}

/// Gives the lines of `after` the endings of `original`, which is `before` with its own endings.
fn with_endings(original: &str, before: &str, after: &str) -> String {
    let ending = |(index, found): (usize, &str)| match found {
        "\r" if original[index..].starts_with("\r\n") => Some("\r\n"),
        "\r" => Some("\r"),
        _ => (!original[..index].ends_with('\r')).then_some("\n"),
    };
    let endings: Vec<&str> = original.match_indices(['\r', '\n']).filter_map(ending).collect();
    let [old, new] = [before, after].map(|text| text.split_inclusive('\n').collect::<Vec<_>>());
    let mut text = String::with_capacity(after.len());
    for operation in capture_diff_slices(Algorithm::Patience, &old, &new) {
        let (tag, old_range, new_range) = operation.as_tag_tuple();
        for (offset, line) in new[new_range].iter().enumerate() {
            let model = old_range.start + if tag == DiffTag::Equal { offset } else { 0 };
            let ending = endings.get(model).or(endings.last()).unwrap_or(&"\n");
            text.extend(line.strip_suffix('\n').map_or([*line, ""], |content| [content, *ending]));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mixed_line_endings_a_byte_order_mark_and_latin_1_are_kept() {
        let cases: [(&[u8], &[u8]); 3] = [
            (b"\xef\xbb\xbfa=1\r\nb=2\nc=3", b"\xef\xbb\xbfa=9\r\nb=2\nc=3\nd=4\n"),
            (b"a=1\rb=\xe9\rc=3", b"a=9\rb=\xe9\rc=3\rd=4\r"),
            (b"\xfe\xff\0a\0=\x001\0\r\0\n", b"\xfe\xff\0a\0=\09\0\r\0\n"),
        ];
        for (original, expected) in cases {
            let before = Charset::Latin1.decode(original).unwrap();
            let after = before.replace("a=1", "a=9").replace("c=3", "c=3\nd=4\n");
            assert_eq!(edited(original, Charset::Latin1, &before, &after).as_deref(), Ok(expected));
        }
    }

    #[test]
    fn a_file_that_changed_since_it_was_read_is_refused() {
        assert!(edited(b"a=2\n", Charset::Utf8, "a=1\n", "a=9\n").is_err());
    }
}

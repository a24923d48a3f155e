//! Encodes an edited text as its file is encoded.

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use runner::files::encoding::decode_properties;
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// Returns the bytes of a file whose decoded text changes from `before` to `after`. An unchanged line keeps its line
/// ending, and a new one gets that of the line in whose place it stands.
pub fn edited(original: &[u8], before: &str, after: &str) -> Result<Vec<u8>, &'static str> {
    if decode_properties(original).as_deref() != Ok(before) {
        return Err("it changed during the assessment; assess it again");
    }
    let (encoding, mark_length) = Encoding::for_bom(original).unwrap_or((UTF_8, 0));
    let (mark, content) = original.split_at(mark_length);
    let unicode = encoding.decode_without_bom_handling_and_without_replacement(content);
    let is_latin_1 = unicode.is_none();
    let text = with_endings(&unicode.unwrap_or_else(|| encoding_rs::mem::decode_latin1(content)), before, after);
    let utf_16 = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect();
    let content: Vec<u8> = match encoding {
        _ if is_latin_1 => {
            text.chars().map(u8::try_from).collect::<Result<_, _>>().or(Err("Latin-1 lacks a new character"))?
        }
        it if it == UTF_16LE => utf_16(u16::to_le_bytes),
        it if it == UTF_16BE => utf_16(u16::to_be_bytes),
        _ => text.into_bytes(),
    };
    Ok([mark, &content].concat())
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
            let before = decode_properties(original).unwrap();
            let after = before.replace("a=1", "a=9").replace("c=3", "c=3\nd=4\n");
            assert_eq!(edited(original, &before, &after).as_deref(), Ok(expected));
        }
    }

    #[test]
    fn a_file_that_changed_since_it_was_read_is_refused() {
        assert!(edited(b"a=2\n", "a=1\n", "a=9\n").is_err());
    }
}

//! Decodes text files, in the encoding that their own programs use.

use std::borrow::Cow;
use std::path::Path;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, mem};

/// The encoding of a file that has no byte-order mark.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Charset {
    /// Scenarios, YAML, JSON, `.env` and most other files.
    Utf8,
    /// Java's properties, as Kafka and Spring Boot load them.
    Latin1,
}

/// Decodes UTF-8, or UTF-16 with a byte-order mark, and converts all line endings to `\n`.
///
/// # Errors
/// As [`Charset::decode_verbatim`].
pub fn decode(bytes: &[u8]) -> Result<String, String> {
    Charset::Utf8.decode(bytes)
}

/// Like [`decode`], for a text that is only quoted or compared: invalid bytes become U+FFFD, and line endings stay.
pub fn decode_lossy(bytes: &[u8]) -> Cow<'_, str> {
    UTF_8.decode(bytes).0
}

impl Charset {
    /// The charset of a file by its name, such as `server.properties` or `server.properties.template`.
    pub fn of_file(path: &Path) -> Charset {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if name.split('.').skip(1).any(|extension| extension == "properties") { Charset::Latin1 } else { Charset::Utf8 }
    }

    /// Decodes a file, and converts all line endings to `\n`.
    ///
    /// # Errors
    /// As [`Charset::decode_verbatim`].
    pub fn decode(self, bytes: &[u8]) -> Result<String, String> {
        Ok(self.decode_verbatim(bytes)?.replace("\r\n", "\n").replace('\r', "\n"))
    }

    /// Decodes a file, and keeps its line endings.
    ///
    /// # Errors
    /// If the file has a NUL, or a line that does not decode.
    pub fn decode_verbatim(self, bytes: &[u8]) -> Result<Cow<'_, str>, String> {
        let (text, encoding, has_errors) = match (self, Encoding::for_bom(bytes)) {
            (Charset::Latin1, None) => (mem::decode_latin1(bytes), UTF_8, false),
            _ => UTF_8.decode(bytes),
        };
        if text.contains('\0') {
            return Err("not a text file: it contains NUL bytes; save it as UTF-8".into());
        }
        if has_errors {
            let line = text.lines().take_while(|line| !line.contains(char::REPLACEMENT_CHARACTER)).count() + 1;
            return Err(format!("line {line} is not {}; save the file as UTF-8", encoding.name()));
        }
        Ok(text)
    }

    /// Encodes the new text of a file as its `original` bytes are encoded; `None` if Latin-1 lacks a character.
    pub fn encode_like(self, original: &[u8], text: &str) -> Option<Vec<u8>> {
        let marked = || format!("\u{feff}{text}");
        match (Encoding::for_bom(original), self) {
            (Some((it, _)), _) if it == UTF_16LE => Some(marked().encode_utf16().flat_map(u16::to_le_bytes).collect()),
            (Some((it, _)), _) if it == UTF_16BE => Some(marked().encode_utf16().flat_map(u16::to_be_bytes).collect()),
            (Some(_), _) => Some(marked().into()),
            (None, Charset::Utf8) => Some(text.into()),
            (None, Charset::Latin1) => text.chars().map(|character| u8::try_from(character).ok()).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MARKED: [&[u8]; 3] = [b"\xef\xbb\xbf\xc3\xa9\r\n", b"\xff\xfe\xe9\0\r\0\n\0", b"\xfe\xff\0\xe9\0\r"];

    #[test]
    fn a_byte_order_mark_decides_the_encoding_and_is_written_again() {
        for charset in [Charset::Utf8, Charset::Latin1] {
            for bytes in MARKED {
                assert_eq!(charset.decode(bytes).as_deref(), Ok("é\n"));
                assert_eq!(charset.encode_like(bytes, &charset.decode_verbatim(bytes).unwrap()).unwrap(), bytes);
            }
        }
    }

    #[test]
    fn without_a_mark_only_properties_are_latin_1_whatever_their_content() {
        let read = |name: &str, bytes: &[u8]| Charset::of_file(Path::new(name)).decode(bytes);
        assert_eq!(read("server.properties", b"a=\xe9\r\n").as_deref(), Ok("a=é\n"));
        assert_eq!(read("server.properties.template", "a=é".as_bytes()).as_deref(), Ok("a=Ã©"));
        for name in [".env", "properties", "a.properties/compose.yaml"] {
            assert_eq!(read(name, "a=é".as_bytes()).as_deref(), Ok("a=é"));
        }
        assert_eq!(Charset::Latin1.encode_like(b"", "é"), Some(vec![0xe9]));
        assert_eq!(Charset::Latin1.encode_like(b"", "안"), None);
    }

    #[test]
    fn a_file_in_another_encoding_is_refused_with_its_line() {
        let cases: [(&[u8], &str); 5] = [
            (b"A=1\nGREETING=\xbe\xc8\xb3\xe7\n", "line 2 is not UTF-8"),
            (b"# Gr\xfc\xdfe\n", "line 1 is not UTF-8"),
            (b"\xff\xfea\0\n\0s", "line 2 is not UTF-16LE"),
            (b"a\0=\x001\0", "NUL bytes"),
            (b"\xff\xfe\0\0s\0\0\0", "NUL bytes"),
        ];
        for (bytes, expected) in cases {
            let error = decode(bytes).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}

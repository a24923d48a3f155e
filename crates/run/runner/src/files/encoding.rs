//! Decodes text files, whichever encoding and line endings an editor saved them with.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// Decodes UTF-8, or UTF-16 with a byte-order mark, and converts all line endings to `\n`.
///
/// # Errors
/// Any other content. The message names the likely encoding and, for invalid UTF-8, the line.
pub fn decode(bytes: &[u8]) -> Result<String, String> {
    let utf_32 = [[0xff, 0xfe, 0, 0], [0, 0, 0xfe, 0xff]];
    if utf_32.iter().any(|mark| bytes.starts_with(mark)) {
        return Err("this is UTF-32; save it as UTF-8".into());
    }
    let bom = Encoding::for_bom(bytes);
    if bom.is_none() && bytes.contains(&0) {
        let pairs = bytes.chunks_exact(2);
        let looks_like_utf_16 = pairs.clone().filter(|pair| pair.contains(&0)).count() * 2 > pairs.len();
        return Err(match looks_like_utf_16 {
            true => "this looks like UTF-16 without a byte-order mark; save it as UTF-8".into(),
            false => "not a text file: it contains NUL bytes".into(),
        });
    }
    let (encoding, mark) = bom.unwrap_or((UTF_8, 0));
    let text = encoding.decode_without_bom_handling_and_without_replacement(&bytes[mark..]);
    let text = text.ok_or_else(|| describe_invalid(bytes, encoding))?;
    Ok(match text.contains('\r') {
        true => text.replace("\r\n", "\n").replace('\r', "\n"),
        false => text.into_owned(),
    })
}

/// Decodes a properties file like [`decode`], but falls back to Latin-1, the encoding that Java uses for these files.
///
/// # Errors
/// If the file is binary or invalid UTF-16.
pub fn decode_properties(bytes: &[u8]) -> Result<String, String> {
    let is_latin_1 = !bytes.contains(&0) && std::str::from_utf8(bytes).is_err();
    if !is_latin_1 {
        return decode(bytes);
    }
    let without_bom = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
    decode(encoding_rs::mem::decode_latin1(without_bom).as_bytes())
}

fn describe_invalid(bytes: &[u8], encoding: &'static Encoding) -> String {
    if encoding == UTF_16LE || encoding == UTF_16BE {
        return format!("invalid {}: a character is truncated; save it as UTF-8", encoding.name());
    }
    let valid = std::str::from_utf8(bytes).map_or_else(|error| error.valid_up_to(), str::len);
    let line = bytes[..valid].iter().filter(|byte| **byte == b'\n').count() + 1;
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
    detector.feed(bytes, true);
    let guess = detector.guess(None, Utf8Detection::Deny).name();
    format!("line {line} is not UTF-8, and looks like {guess}; save the file as UTF-8")
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "intent = \"Grüße, 안녕\"\nbrokers = 3\n";

    #[test]
    fn utf_8_and_utf_16_with_any_line_ending_decode_to_the_same_text() {
        let windows = TEXT.replace('\n', "\r\n");
        let wide = |text: &str, mark: u16, bytes: fn(u16) -> [u8; 2]| {
            std::iter::once(mark).chain(text.encode_utf16()).flat_map(bytes).collect::<Vec<u8>>()
        };
        for saved in [
            TEXT.as_bytes().to_vec(),
            windows.clone().into_bytes(),
            format!("\u{feff}{windows}").into_bytes(),
            wide(TEXT, 0xfeff, u16::to_le_bytes),
            wide(&windows, 0xfeff, u16::to_be_bytes),
        ] {
            assert_eq!(decode(&saved).as_deref(), Ok(TEXT), "{saved:?}");
        }
    }

    #[test]
    fn properties_decode_from_latin_1_and_utf_8() {
        for saved in [&b"# r\xe9plication\r\n"[..], "# réplication\n".as_bytes()] {
            assert_eq!(decode_properties(saved).as_deref(), Ok("# réplication\n"));
        }
    }

    #[test]
    fn an_unsupported_encoding_is_named_in_the_error() {
        let korean = encoding_rs::EUC_KR.encode("# 리더가 사라졌습니다. 아직 아무도 모릅니다.\n").0.into_owned();
        let german = b"schema = 1\n# Die Gr\xfc\xdfe der Partition \xe4ndert sich\n".to_vec();
        let without_bom: Vec<u8> = "schema = 1\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for (bytes, name) in [
            (korean, "EUC-KR"),
            (german, "line 2 is not UTF-8, and looks like windows-1252"),
            (without_bom, "UTF-16 without a byte-order mark"),
            (vec![0xff, 0xfe, 0, 0, b's', 0, 0, 0], "UTF-32"),
            (vec![0xff, 0xfe, b's'], "invalid UTF-16LE"),
            (b"\x28\xb5\x2f\xfd\x00\x58".to_vec(), "not a text file"),
        ] {
            let error = decode(&bytes).expect_err(name);
            assert!(error.contains(name), "{error}");
        }
    }
}

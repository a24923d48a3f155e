//! Replaces the paths of folders by others: in paths, in texts, and in Python's bytecode.

// Programs use real files, outside the simulation.
#![allow(clippy::disallowed_methods)]

use std::cmp::Reverse;
use std::ops::Range;
use std::path::{Path, PathBuf};

use memchr::{memchr, memmem};

/// The bytes that may follow a folder's path in a text. A space may be a part of another folder's name.
const ENDS: &[u8] = b"/:;,\"'\r\n";
/// The bit of a type in Python's marshal format that lets later objects refer to this one.
const FLAG_REF: u8 = 0x80;
/// The types of strings in that format, each as the plain and the interned one. Only the first have a length of one byte.
const SHORT_ASCII: [u8; 2] = *b"zZ";
const ASCII: [u8; 2] = *b"aA";
const UNICODE: [u8; 2] = *b"ut";

/// Folders with the paths that replace theirs. Where several hold a path, the innermost decides.
#[derive(Clone, Default)]
pub struct Replacements(Vec<(PathBuf, PathBuf)>);

/// A range of bytes with its replacement.
type Edit = (Range<usize>, Vec<u8>);

fn bytes_of(path: &Path) -> &[u8] {
    path.as_os_str().as_encoded_bytes()
}

fn is_in_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || !byte.is_ascii() || b"._-".contains(&byte)
}

impl Replacements {
    pub fn add(&mut self, from: &Path, to: &Path) {
        self.0.push((from.to_owned(), to.to_owned()));
        self.0.sort_by_key(|(from, _)| Reverse(from.as_os_str().len()));
    }

    /// `None` if the path is in none of the folders.
    pub fn in_path(&self, path: &Path) -> Option<PathBuf> {
        self.0.iter().find_map(|(from, to)| Some(to.iter().chain(path.strip_prefix(from).ok()?).collect()))
    }

    pub fn in_text(&self, text: &str) -> String {
        match self.in_text_file(text.as_bytes()) {
            Some(replaced) => String::from_utf8_lossy(&replaced).into_owned(),
            None => text.to_owned(),
        }
    }

    /// `None` if the content has none of the paths, or is binary.
    pub fn in_text_file(&self, text: &[u8]) -> Option<Vec<u8>> {
        if memchr(0, text).is_some() {
            return None;
        }
        self.edit(text, |start, from, to| {
            let end = start + bytes_of(from).len();
            let is_whole = !text[..start].last().is_some_and(|byte| is_in_name(*byte))
                && text.get(end).is_none_or(|byte| ENDS.contains(byte));
            (is_whole && is_evidently_path(from, &text[end..])).then(|| (start..end, bytes_of(to).to_vec()))
        })
    }

    /// Replaces the strings that are the path of an existing file, as that of the source is. `None` if there are none.
    pub fn in_bytecode(&self, code: &[u8]) -> Option<Vec<u8>> {
        self.edit(code, |start, from, _| {
            let (header, length) = string_header(code, start)?;
            let path = Path::new(str::from_utf8(code.get(start..start + length)?).ok()?);
            if !path.exists() || !is_evidently_path(from, bytes_of(path).get(bytes_of(from).len()..)?) {
                return None;
            }
            Some((header..start + length, encode_string(code[header], bytes_of(&self.in_path(path)?))))
        })
    }

    /// Applies the edits that `edit_at` returns for each occurrence of a folder's path. `None` if there are none.
    fn edit(&self, content: &[u8], edit_at: impl Fn(usize, &Path, &Path) -> Option<Edit>) -> Option<Vec<u8>> {
        let mut edits = Vec::new();
        for (from, to) in &self.0 {
            edits.extend(memmem::find_iter(content, bytes_of(from)).filter_map(|start| edit_at(start, from, to)));
        }
        if edits.is_empty() {
            return None;
        }
        // The sort is stable, so the innermost folder's edit stays the first at its position.
        edits.sort_by_key(|(range, _)| range.start);
        let mut edited = Vec::new();
        let mut position = 0;
        for (range, replacement) in edits {
            if range.start >= position {
                edited.extend_from_slice(&content[position..range.start]);
                edited.extend(replacement);
                position = range.end;
            }
        }
        edited.extend_from_slice(&content[position..]);
        Some(edited)
    }
}

/// Whether a folder's path with the text after it names that folder. A top-level one, such as `/app`, may as well begin the path of a URL,
/// so it must be followed by the name of one of its entries.
fn is_evidently_path(folder: &Path, rest: &[u8]) -> bool {
    if folder.iter().count() > 2 {
        return true;
    }
    let name = rest.strip_prefix(b"/").and_then(|rest| rest.split(|byte| !is_in_name(*byte)).next());
    name.is_some_and(|name| !name.is_empty() && folder.join(&*String::from_utf8_lossy(name)).exists())
}

/// The position of the type and the length of the marshalled string whose bytes begin at `start`.
fn string_header(code: &[u8], start: usize) -> Option<(usize, usize)> {
    match code[..start] {
        [.., kind, length] if length > 0 && SHORT_ASCII.contains(&(kind & !FLAG_REF)) => {
            Some((start - 2, length.into()))
        }
        [.., kind, low, high, 0, 0] if [ASCII, UNICODE].as_flattened().contains(&(kind & !FLAG_REF)) => {
            Some((start - 5, u16::from_le_bytes([low, high]).into()))
        }
        _ => None,
    }
}

/// Marshals a string as Python would, with the flag and the interning of the type `kind`.
fn encode_string(kind: u8, text: &[u8]) -> Vec<u8> {
    let is_interned = [SHORT_ASCII, ASCII, UNICODE].iter().any(|kinds| kinds[1] == kind & !FLAG_REF);
    let long_length = (text.len() as u32).to_le_bytes().to_vec();
    let (kinds, length) = match (text.is_ascii(), u8::try_from(text.len())) {
        (true, Ok(length)) => (SHORT_ASCII, vec![length]),
        (true, Err(_)) => (ASCII, long_length),
        (false, _) => (UNICODE, long_length),
    };
    [&[kinds[usize::from(is_interned)] | kind & FLAG_REF][..], &length, text].concat()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    fn replacements(pairs: &[(&str, &str)]) -> Replacements {
        let mut replacements = Replacements::default();
        pairs.iter().for_each(|(from, to)| replacements.add(from.as_ref(), to.as_ref()));
        replacements
    }

    #[test]
    fn only_whole_paths_are_replaced_and_the_innermost_folder_decides() {
        let replacements = replacements(&[("/home/repo", "/R"), ("/home/repo/app", "/A"), ("/usr", "/U")]);
        for (text, expected) in [
            ("--config=/home/repo/app/a.yml", "--config=/A/a.yml"),
            ("/home/repo:/home/repo/apple\n'/home/repo/app'", "/R:/R/apple\n'/A'"),
            ("sqlite:////home/repo/db", "sqlite:////R/db"),
            ("/usr/bin/env", "/U/bin/env"),
        ] {
            assert_eq!(replacements.in_text(text), expected);
        }
        for text in
            ["/home/repository", "/home/repo two", "http://host/home/repo", "/usr", "/usr/orders", "\0/home/repo"]
        {
            assert_eq!(replacements.in_text(text), text);
        }
    }

    #[test]
    fn bytecode_is_the_same_for_short_long_and_unicode_paths() {
        let scratch = tempfile::tempdir().unwrap();
        for (name, kind) in [("a".to_owned(), b'Z'), ("a".repeat(250), b'A'), ("청구".to_owned(), b't')] {
            let folder = scratch.path().join(name);
            std::fs::create_dir(&folder).unwrap();
            std::fs::write(folder.join("m.py"), "").unwrap();
            let source = folder.join("m.py").display().to_string();
            let length = (source.len() as u32).to_le_bytes();
            let length = if kind == b'Z' { &length[..1] } else { &length[..] };
            let code = [&[1, kind | FLAG_REF][..], length, source.as_bytes(), &[2]].concat();
            let replacements = replacements(&[(folder.to_str().unwrap(), "/E")]);
            assert_eq!(replacements.in_bytecode(&code).unwrap(), b"\x01\xda\x07/E/m.py\x02");
            assert_eq!(replacements.in_bytecode(format!("xyz {source} is a file").as_bytes()), None);
        }
    }
}

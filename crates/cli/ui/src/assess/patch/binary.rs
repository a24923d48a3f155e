//! Writes git's binary delta (gitformat-pack, "Deltified representation"). Every word that the old file has is copied
//! by position, so the delta holds none of its secrets, not even one that an edit repeats.

use std::collections::BTreeMap;

/// The greatest length of one copy, whose size has three bytes, and of one insertion.
const MAX_COPY: usize = 0xff_ffff;
const MAX_INSERT: usize = 0x7f;
/// The number of occurrences of a word that are compared for the longest match.
const CANDIDATES: usize = 8;
/// The length of a match from which it shows the position in the old file at which copying goes on.
const LONG_MATCH: usize = 16;
/// The number of bytes that one line of a binary patch encodes.
const LINE_BYTES: usize = 52;
const BASE_85: &[u8; 85] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz!#$%&()*+-;<=>?@^_`{|}~";

/// The lines after `diff --git` that turn `old` into `new`. They have no reverse delta, which would hold removed text.
pub fn delta_part(old: &[u8], new: &[u8]) -> String {
    let delta = delta(old, new);
    let mut part = format!("index {}..{}\nGIT binary patch\ndelta {}\n", blob_id(old), blob_id(new), delta.len());
    for line in miniz_oxide::deflate::compress_to_vec_zlib(&delta, 6).chunks(LINE_BYTES) {
        let length = line.len() as u8;
        part.push(char::from(if length <= 26 { b'A' + length - 1 } else { b'a' + length - 27 }));
        for group in line.chunks(4) {
            let value = (0..4).fold(0, |value, index| value << 8 | u32::from(*group.get(index).unwrap_or(&0)));
            part.extend((0..5).rev().map(|digit| char::from(BASE_85[(value / 85u32.pow(digit) % 85) as usize])));
        }
        part.push('\n');
    }
    part + "\n"
}

fn blob_id(content: &[u8]) -> String {
    sha1_smol::Sha1::from([format!("blob {}\0", content.len()).as_bytes(), content].concat()).digest().to_string()
}

/// Splits bytes into runs of letters and digits, and single other bytes.
fn words(bytes: &[u8]) -> Vec<&[u8]> {
    bytes.chunk_by(|a, b| a.is_ascii_alphanumeric() && b.is_ascii_alphanumeric()).collect()
}

fn delta(old: &[u8], new: &[u8]) -> Vec<u8> {
    let mut delta = Vec::new();
    [old.len(), new.len()].into_iter().for_each(|size| add_size(&mut delta, size));
    let (old_words, new_words) = (words(old), words(new));
    let (mut offsets, mut occurrences) = (vec![0], BTreeMap::<&[u8], Vec<usize>>::new());
    for (index, word) in old_words.iter().enumerate() {
        offsets.push(offsets[index] + word.len());
        occurrences.entry(word).or_default().push(index);
    }
    let (mut rest, mut position) = (&new_words[..], 0);
    while let Some(word) = rest.first() {
        let Some(all) = occurrences.get(word) else {
            word.chunks(MAX_INSERT).for_each(|chunk| delta.extend([&[chunk.len() as u8], chunk].concat()));
            rest = &rest[1..];
            continue;
        };
        let near = &all[all.partition_point(|index| *index < position).min(all.len() - 1)..];
        let matched =
            |start: &usize| (old_words[*start..].iter().zip(rest).take_while(|(a, b)| a == b).count(), *start);
        let (count, start) = near.iter().take(CANDIDATES).map(matched).max().expect("a known word has an occurrence");
        add_copy(&mut delta, offsets[start], offsets[start + count]);
        position = if count >= LONG_MATCH { start + count } else { position };
        rest = &rest[count..];
    }
    delta
}

/// Adds a size with seven bits in each byte, the lowest first.
fn add_size(delta: &mut Vec<u8>, mut size: usize) {
    while size >= 0x80 {
        delta.push(size as u8 | 0x80);
        size >>= 7;
    }
    delta.push(size as u8);
}

/// Adds instructions that have all four bytes of the offset and all three of the length.
fn add_copy(delta: &mut Vec<u8>, start: usize, end: usize) {
    for offset in (start..end).step_by(MAX_COPY) {
        delta.push(0xff);
        delta.extend(&offset.to_le_bytes()[..4]);
        delta.extend(&(end - offset).min(MAX_COPY).to_le_bytes()[..3]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delta_has_the_new_words_but_not_a_secret_that_is_changed_around_and_repeated() {
        let delta = delta(b"a: { n: 1, password: hunter2 }\n", b"a: { n: 3, password: hunter2 }\nother: hunter2\n");
        let text = String::from_utf8_lossy(&delta);
        assert!(text.contains("other") && !text.contains("hunter") && !text.contains("password"), "{text}");
    }
}

//! Builds the shared library that replaces the kernel's vDSO, which would read the real clock.
//!
//! The library has one segment in which offsets equal addresses, as Go's loader requires.

use super::arch::ELF_MACHINE;
use super::arch::vdso_code::{CODE, FUNCTION_SIZE, FUNCTIONS, VERSION};

const DYNAMIC: u64 = 0x100;
const HASH: u64 = 0x200;
const VERSIONS: u64 = 0x220;
const SYMBOL_VERSIONS: u64 = 0x260;
const SYMBOLS: u64 = 0x280;
const STRINGS: u64 = 0x380;
pub const TEXT: u64 = 0x400;
const SYMBOL_SIZE: u64 = 24;
/// The library's name and the version of its symbols, each with its ELF hash.
const NAMES: [(&str, u64); 2] = [("linux-vdso.so.1", 0x0dee_bfa1), VERSION];

/// Appends little-endian fields, each given as its value and its size in bytes.
fn put(image: &mut Vec<u8>, fields: &[(u64, usize)]) {
    fields.iter().for_each(|(value, size)| image.extend(&value.to_le_bytes()[..*size]));
}

fn pad_to(image: &mut Vec<u8>, offset: u64) {
    assert!(image.len() as u64 <= offset, "the parts of the vDSO overlap");
    image.resize(offset as usize, 0);
}

/// Returns the ELF image.
pub fn image() -> Vec<u8> {
    let size = TEXT + CODE.len() as u64;
    let mut strings = String::from("\0");
    let mut add_string = |name| {
        let offset = strings.len() as u64;
        strings.extend([name, "\0"]);
        offset
    };
    let versions = NAMES.map(|(name, hash)| (add_string(name), hash));
    let name_offsets = FUNCTIONS.map(add_string);

    // The header of a 64-bit shared object, with two program headers and no sections.
    let mut image = b"\x7fELF\x02\x01\x01\0\0\0\0\0\0\0\0\0".to_vec();
    put(
        &mut image,
        &[(3, 2), (ELF_MACHINE, 2), (1, 4), (0, 8), (64, 8), (0, 8), (0, 4), (64, 2), (56, 2), (2, 2), (64, 2), (0, 4)],
    );
    // PT_LOAD is readable and executable, PT_DYNAMIC readable.
    for (kind, flags, start, size, alignment) in [(1, 5, 0, size, 4096), (2, 4, DYNAMIC, HASH - DYNAMIC, 8)] {
        put(
            &mut image,
            &[(kind, 4), (flags, 4), (start, 8), (start, 8), (start, 8), (size, 8), (size, 8), (alignment, 8)],
        );
    }

    pad_to(&mut image, DYNAMIC);
    // DT_HASH, DT_STRTAB, DT_SYMTAB, DT_STRSZ, DT_SYMENT and DT_SONAME.
    for (tag, value) in [(4, HASH), (5, STRINGS), (6, SYMBOLS), (10, strings.len() as u64), (11, SYMBOL_SIZE), (14, 1)]
    {
        put(&mut image, &[(tag, 8), (value, 8)]);
    }
    // DT_VERSYM, DT_VERDEF and DT_VERDEFNUM.
    put(&mut image, &[0x6fff_fff0, SYMBOL_VERSIONS, 0x6fff_fffc, VERSIONS, 0x6fff_fffd, 2].map(|value| (value, 8)));

    pad_to(&mut image, HASH);
    // One bucket, whose chain leads from the last symbol to the first.
    let count = FUNCTIONS.len() as u64;
    put(&mut image, &[(1, 4), (count + 1, 4), (count, 4), (0, 4)]);
    (0..count).for_each(|previous| put(&mut image, &[(previous, 4)]));

    pad_to(&mut image, VERSIONS);
    // Version 1 is the library itself. Each definition has 20 bytes, and is followed by 8 with its name.
    for ((name, hash), (flags, index, next)) in versions.into_iter().zip([(1, 1, 28), (0, 2, 0)]) {
        put(&mut image, &[(1, 2), (flags, 2), (index, 2), (1, 2), (hash, 4), (20, 4), (next, 4), (name, 4), (0, 4)]);
    }
    pad_to(&mut image, SYMBOL_VERSIONS + 2);
    put(&mut image, &FUNCTIONS.map(|_| (2, 2)));

    // Symbol 0 is reserved. The others are global functions, in a section that is not "undefined".
    pad_to(&mut image, SYMBOLS + SYMBOL_SIZE);
    for (name, address) in name_offsets.into_iter().zip((TEXT..).step_by(FUNCTION_SIZE)) {
        put(&mut image, &[(name, 4), (0x12, 1), (0, 1), (1, 2), (address, 8), (FUNCTION_SIZE as u64, 8)]);
    }

    pad_to(&mut image, STRINGS);
    image.extend(strings.bytes());
    pad_to(&mut image, TEXT);
    image.extend(CODE);
    image
}

//! Finds `rdrand` and `rdseed` in an ELF file.
//!
//! Their three bytes also occur inside other instructions, about once in a megabyte. So a match counts only if decoding
//! its function from the start reaches it. The data for unwinding has the bounds of the functions.

use std::fs::File;
use std::os::unix::fs::FileExt;

use super::length::instruction_length;
use crate::linux::random_instructions::Sites;

const OPCODE: [u8; 2] = [0x0f, 0xc7];
/// The number of bytes that are searched at once.
const CHUNK: u64 = 1 << 20;
/// The start of `.eh_frame_hdr` as all linkers write it: version 1, and a table of 32-bit offsets.
const TABLE_FORMAT: [u8; 4] = [1, 0x1b, 0x03, 0x3b];

#[derive(Clone, Copy)]
struct Segment {
    kind: u32,
    is_code: bool,
    offset: u64,
    address: u64,
    size: u64,
}

struct Elf<'a> {
    file: &'a File,
    segments: Vec<Segment>,
}

fn read<const N: usize>(file: &File, offset: u64) -> Option<[u8; N]> {
    let mut bytes = [0; N];
    file.read_exact_at(&mut bytes, offset).ok().map(|()| bytes)
}

impl Elf<'_> {
    fn parse(file: &File) -> Option<Elf<'_>> {
        read(file, 0).filter(|start| start == b"\x7fELF\x02")?;
        let (table, count) = (u64::from_le_bytes(read(file, 32)?), u16::from_le_bytes(read(file, 56)?));
        let segment = |index: u16| {
            let header: [u8; 56] = read(file, table.checked_add(56 * u64::from(index))?)?;
            let word = |index: usize| u64::from_le_bytes(header.as_chunks().0[index]);
            let (kind, flags) = (word(0) as u32, (word(0) >> 32) as u32);
            let is_code = kind == libc::PT_LOAD && flags & libc::PF_X != 0;
            // The limit keeps all sums from overflowing.
            [1, 2, 4].iter().all(|index| word(*index) < 1 << 48).then_some(())?;
            Some(Segment { kind, is_code, offset: word(1), address: word(2), size: word(4) })
        };
        Some(Elf { file, segments: (0..count).map(segment).collect::<Option<_>>()? })
    }

    fn offset_of(&self, address: u64) -> Option<u64> {
        let mut loaded = self.segments.iter().filter(|segment| segment.kind == libc::PT_LOAD);
        let segment = loaded.find(|it| (it.address..it.address + it.size).contains(&address))?;
        Some(segment.offset + (address - segment.address))
    }

    /// Adds the 32-bit number at `address` to `base`.
    fn relative(&self, base: u64, address: u64) -> Option<u64> {
        base.checked_add_signed(i32::from_le_bytes(read(self.file, self.offset_of(address)?)?).into())
    }

    /// The start of the function that holds an address, if the frame description at `description` is its.
    fn function_in(&self, description: u64, address: u64) -> Option<u64> {
        let start = self.relative(description + 8, description + 8)?;
        (start..self.relative(start, description + 12)?).contains(&address).then_some(start)
    }

    /// Finds the function of an address in the sorted table of `.eh_frame_hdr`.
    fn search_table(&self, address: u64) -> Option<u64> {
        let header = self.segments.iter().find(|segment| segment.kind == libc::PT_GNU_EH_FRAME)?;
        read(self.file, header.offset).filter(|format| *format == TABLE_FORMAT)?;
        let field = |entry: u64, index: u64| self.relative(header.address, header.address + 12 + 8 * entry + 4 * index);
        let (mut low, mut high) = (0, self.relative(0, header.address + 8)?);
        while low + 1 < high {
            let middle = low.midpoint(high);
            (low, high) = if field(middle, 0)? <= address { (middle, high) } else { (low, middle) };
        }
        // The frame description repeats the start, which confirms its format.
        self.function_in(field(low, 1)?, address).filter(|start| Some(*start) == field(low, 0))
    }

    /// Finds the function of an address in the section `.eh_frame`. GCC links a static program without the table.
    fn search_frames(&self, address: u64) -> Option<u64> {
        let word = |offset| read(self.file, offset).map(u64::from_le_bytes).filter(|word| *word < 1 << 48);
        let [count, names] = [60, 62].map(|offset| read(self.file, offset).map(u16::from_le_bytes));
        let header = |index: u16| Some(word(40)? + 64 * u64::from(index));
        let names = word(header(names?)? + 24)?;
        let name = |header| read(self.file, names + u64::from(u32::from_le_bytes(read(self.file, header)?)));
        let section = (0..count?).filter_map(header).find(|header| name(*header) == Some(*b".eh_frame\0"))?;
        let (mut record, size) = (word(section + 16)?, word(section + 32)?);
        let end = record + size;
        while record < end {
            // A record has its length, and then 0 unless it describes a function.
            let is_function = self.relative(0, record + 4)? != 0;
            if let Some(start) = is_function.then(|| self.function_in(record, address)).flatten() {
                return Some(start);
            }
            record += 4 + self.relative(0, record)?;
        }
        None
    }

    /// Whether the match at an address is an instruction. `None` if that is unknown.
    fn is_instruction(&self, address: u64) -> Option<bool> {
        let start = if self.segments.iter().any(|segment| segment.kind == libc::PT_GNU_EH_FRAME) {
            self.search_table(address)?
        } else {
            self.search_frames(address)?
        };
        // The instruction that holds the match has at most 15 bytes.
        let (target, mut position) = (Some(address - start).filter(|it| *it < CHUNK)? as usize, 0);
        let mut code = vec![0; target + 15];
        self.file.read_at(&mut code, self.offset_of(start)?).ok()?;
        loop {
            let next = position + instruction_length(&code[position..])?;
            if next > target {
                return Some(
                    matches!(code[position..target], [] | [0x66] | [0x40..=0x4f] | [0x66, 0x40..=0x4f])
                        && next == target + 3,
                );
            }
            position = next;
        }
    }
}

/// Whether one of the first three instructions is a jump, a `setc` or a `cmovc` on the carry flag, which signals success.
fn tests_carry(code: &[u8]) -> bool {
    let mut instructions = std::iter::successors(Some(code), |code| code.get(instruction_length(code)?..)).take(3);
    instructions.any(|code| {
        let opcode = if let [0x40..=0x4f, rest @ ..] = code { rest } else { code };
        matches!(opcode, [0x72 | 0x73, ..] | [0x0f, 0x42 | 0x43 | 0x82 | 0x83 | 0x92 | 0x93, ..])
    })
}

impl Sites {
    /// Any other file than a 64-bit ELF file has none.
    pub fn find(file: &File) -> Sites {
        let mut sites = Sites::default();
        let Some(elf) = Elf::parse(file) else { return sites };
        let mut buffer = vec![0; CHUNK as usize + 64];
        for segment in elf.segments.iter().filter(|segment| segment.is_code) {
            for start in (0..segment.size).step_by(CHUNK as usize) {
                let Ok(length @ 1..) = file.read_at(&mut buffer, segment.offset + start) else { break };
                let matches = memchr::memmem::find_iter(&buffer[..length], &OPCODE);
                for index in matches.take_while(|index| (*index as u64) < CHUNK.min(segment.size - start)) {
                    let [_, _, 0xf0..=0xff, after @ ..] = &buffer[index..length] else { continue };
                    let position = start + index as u64;
                    match elf.is_instruction(segment.address + position) {
                        Some(is_instruction) => {
                            sites.offsets.extend(is_instruction.then_some(segment.offset + position))
                        }
                        None => sites.may_be_incomplete |= tests_carry(after),
                    }
                }
            }
        }
        sites
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use proptest::prelude::*;

    use super::*;

    /// A file whose one function has this code, at offset 256.
    fn image(code: &[u8]) -> Vec<u8> {
        let mut image = vec![0; 256];
        let mut put = |offset: usize, bytes: &[u8]| image[offset..][..bytes.len()].copy_from_slice(bytes);
        put(0, b"\x7fELF\x02");
        put(32, &[64]);
        put(56, &[2]);
        put(64, &crate::linux::memory::words(&[1 | 5 << 32, 0, 0, 0, 256 + code.len() as u64]));
        put(120, &crate::linux::memory::words(&[libc::PT_GNU_EH_FRAME.into(), 200, 200, 0, 20]));
        put(200, &TABLE_FORMAT);
        put(208, [1, 56, 20, 0, 0, 28, code.len() as i32].map(i32::to_le_bytes).as_flattened());
        [&image, code].concat()
    }

    fn find(image: &[u8]) -> (Vec<u64>, bool) {
        let mut file = tempfile::tempfile().unwrap();
        file.write_all(image).unwrap();
        let sites = Sites::find(&file);
        (sites.offsets, sites.may_be_incomplete)
    }

    /// `mov eax, 0xf0c70f`, `rdpid rax`, `rdseed r9` and `jnc`.
    const CODE: &[u8] = b"\xb8\x0f\xc7\xf0\x00\xf3\x0f\xc7\xf8\x49\x0f\xc7\xf9\x73\xfa";

    #[test]
    fn the_same_bytes_inside_another_instruction_are_no_site() {
        assert_eq!(find(&image(CODE)), (vec![266], false));
    }

    #[test]
    fn an_instruction_outside_the_table_of_functions_is_reported_and_not_replaced() {
        let mut image = image(CODE);
        image[200] = 0;
        assert_eq!(find(&image), (vec![], true));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn each_site_of_a_damaged_file_has_the_opcode(changes in prop::collection::vec((0..271_usize, 0..=255_u8), 1..8)) {
            let mut image = image(CODE);
            changes.into_iter().for_each(|(index, byte)| image[index] = byte);
            prop_assert!(find(&image).0.iter().all(|site| image[*site as usize..].starts_with(&OPCODE)));
        }
    }
}

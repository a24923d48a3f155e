//! Gives librdkafka a setting without the program's help, by changing the table of settings in the library's file.
//!
//! No code changes, so a run stays the same until the setting has an effect. The table is `rd_kafka_properties` in `rdkafka_conf.c`.

// Programs use real files, outside the simulation.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::Path;

use elf::ElfBytes;
use elf::abi::{ELFMAGIC, PT_LOAD, SHT_RELA};
use elf::endian::LittleEndian;

/// A setting that the library accepts and never reads.
const UNUSED_SETTING: &str = "socket.blocking.max.ms";
/// The positions in a `struct rd_kafka_property`, from that of its name: the offset of the field in a configuration, the limits of
/// a number, and its default.
const OFFSET: usize = 12;
const MINIMUM: usize = 24;
const MAXIMUM: usize = 28;
const DEFAULT: usize = 32;
/// The size of such a structure is at least this, in bytes. It includes the named values, each a number and a pointer to its name.
const ENTRY_BYTES: usize = 400;
const POINTER_BYTES: usize = 8;

/// The content of a file with a setting of all its clients, which is given as `NAME=VALUE`. `None` unless the file is a shared
/// library that contains librdkafka, and that has this setting with this value as a number or a name.
pub fn with_setting(file: &Path, setting: &str) -> Option<Vec<u8>> {
    let (name, value) = setting.split_once('=')?;
    let mut content = read_library(file)?;
    let image = Image::parse(&content)?;
    let (wanted, unused) = (image.entry(name)?, image.entry(UNUSED_SETTING)?);
    let number = image.number_of(wanted, value)?;
    let (wanted_field, unused_field) = (image.integer(wanted + OFFSET)?, image.integer(unused + OFFSET)?);
    // With their fields exchanged, the unused setting's default applies, and a value that the program sets goes to the unused field.
    for (position, value) in
        [(unused + OFFSET, wanted_field), (unused + DEFAULT, number), (wanted + OFFSET, unused_field)]
    {
        content.get_mut(position..position + size_of::<i32>())?.copy_from_slice(&value.to_le_bytes());
    }
    Some(content)
}

fn read_library(path: &Path) -> Option<Vec<u8>> {
    let mut file = File::open(path).ok()?;
    let mut content = vec![0; ELFMAGIC.len()];
    file.read_exact(&mut content).ok()?;
    if content != ELFMAGIC {
        return None;
    }
    file.read_to_end(&mut content).ok()?;
    memchr::memmem::find(&content, UNUSED_SETTING.as_bytes()).map(|_| content)
}

/// A shared library. All positions are those in its file.
struct Image<'a> {
    content: &'a [u8],
    /// The position of each pointer that the loader relocates, with that of its target.
    pointers: BTreeMap<usize, usize>,
}

impl<'a> Image<'a> {
    fn parse(content: &'a [u8]) -> Option<Image<'a>> {
        let file = ElfBytes::<LittleEndian>::minimal_parse(content).ok()?;
        let segments: Vec<_> = file.segments()?.iter().filter(|segment| segment.p_type == PT_LOAD).collect();
        let position = |address: u64| {
            let segment = segments.iter().find(|it| address >= it.p_vaddr && address - it.p_vaddr < it.p_filesz)?;
            usize::try_from(segment.p_offset.checked_add(address - segment.p_vaddr)?).ok()
        };
        let mut pointers = BTreeMap::new();
        for section in file.section_headers()?.iter().filter(|section| section.sh_type == SHT_RELA) {
            let relative = file.section_data_as_relas(&section).ok()?.filter(|relocation| relocation.r_sym == 0);
            pointers.extend(relative.filter_map(|it| position(it.r_offset).zip(position(it.r_addend as u64))));
        }
        pointers.retain(|pointer, _| (POINTER_BYTES..content.len()).contains(pointer));
        Some(Image { content, pointers })
    }

    fn integer(&self, position: usize) -> Option<i32> {
        Some(i32::from_le_bytes(*self.content.get(position..)?.first_chunk()?))
    }

    fn has_string(&self, position: usize, text: &str) -> bool {
        let rest = self.content.get(position..).and_then(|rest| rest.strip_prefix(text.as_bytes()));
        rest.is_some_and(|rest| rest.first() == Some(&0))
    }

    /// The position of the name in a setting's entry. The entry of an alias points to that name too, but has no description after it.
    fn entry(&self, name: &str) -> Option<usize> {
        let has_description = |pointer: usize| self.pointers.contains_key(&(pointer + 2 * POINTER_BYTES));
        let is_entry =
            |(pointer, target): &(&usize, &usize)| self.has_string(**target, name) && has_description(**pointer);
        self.pointers.iter().find(is_entry).map(|(pointer, _)| *pointer)
    }

    fn number_of(&self, entry: usize, value: &str) -> Option<i32> {
        if let Ok(number) = value.parse() {
            let (minimum, maximum) = (self.integer(entry + MINIMUM)?, self.integer(entry + MAXIMUM)?);
            return (minimum < maximum && (minimum..=maximum).contains(&number)).then_some(number);
        }
        // The default of a string follows that of a number, and is no named value.
        let mut names = self.pointers.range(entry + DEFAULT + 2 * POINTER_BYTES..entry + ENTRY_BYTES);
        let (pointer, _) = names.find(|(_, target)| self.has_string(**target, value))?;
        self.integer(pointer - POINTER_BYTES)
    }
}

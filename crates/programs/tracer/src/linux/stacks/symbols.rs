//! Finds functions and variables in the files that a process has mapped.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;

use elf::ElfStream;
use elf::abi::{PT_LOAD, STT_FUNC};
use elf::endian::LittleEndian;

use crate::linux::layout::PAGE_SIZE;
use crate::linux::sys::tracee::Tracee;

#[derive(Default)]
pub struct Symbols {
    addresses: BTreeMap<&'static str, u64>,
    /// Whether one of the files is a program in Go.
    pub is_go: bool,
}

/// An ELF object that a process has mapped.
struct Object {
    file: ElfStream<LittleEndian, File>,
    /// The difference between an address in the process and that in the file.
    base: u64,
}

/// The objects in the text of `/proc/PID/maps`, by ascending addresses.
fn objects(mappings: &str) -> impl Iterator<Item = Object> {
    mappings.lines().filter_map(|line| {
        // `START-END PERMISSIONS OFFSET DEVICE INODE PATH`
        let fields: Vec<&str> = line.splitn(6, ' ').collect();
        let [range, _, "00000000", _, _, path] = fields[..] else { return None };
        let start = u64::from_str_radix(range.split('-').next()?, 16).ok()?;
        if !fs::metadata(path.trim_start()).ok()?.is_file() {
            return None;
        }
        let file = ElfStream::open_stream(File::open(path.trim_start()).ok()?).ok()?;
        let first = file.segments().iter().find(|segment| segment.p_type == PT_LOAD)?;
        let base = start.wrapping_sub(first.p_vaddr & !(PAGE_SIZE - 1));
        Some(Object { file, base })
    })
}

/// The name of the function that has this address, exported or not.
pub fn function_at(mappings: &str, address: u64) -> Option<String> {
    objects(mappings).find_map(|Object { mut file, base }| {
        let offset = address.wrapping_sub(base);
        let is_within = |start: u64, size: u64| offset.wrapping_sub(start) < size;
        file.segments().iter().find(|it| it.p_type == PT_LOAD && is_within(it.p_vaddr, it.p_memsz))?;
        let is_stripped = file.symbol_table().ok()?.is_none();
        let (table, strings) = if is_stripped { file.dynamic_symbol_table() } else { file.symbol_table() }.ok()??;
        let symbol = table.iter().find(|it| it.st_symtype() == STT_FUNC && is_within(it.st_value, it.st_size))?;
        Some(strings.get(symbol.st_name as usize).ok()?.to_owned())
    })
}

impl Symbols {
    /// Looks for these names. The file with the lowest address wins, which is the executable.
    pub fn find(process: Tracee, names: &[&'static str]) -> io::Result<Symbols> {
        let mut symbols = Symbols::default();
        for object in objects(&process.mappings()?) {
            // Many objects export nothing.
            _ = symbols.add_object(object, names);
        }
        Ok(symbols)
    }

    fn add_object(&mut self, Object { mut file, base }: Object, names: &[&'static str]) -> Option<()> {
        self.is_go |= file.section_header_by_name(".go.buildinfo").is_ok_and(|section| section.is_some());
        let (table, strings) = file.dynamic_symbol_table().ok()??;
        for symbol in table.iter().filter(|symbol| !symbol.is_undefined()) {
            let own = strings.get(symbol.st_name as usize).ok();
            if let Some(name) = names.iter().find(|name| Some(**name) == own) {
                self.addresses.entry(name).or_insert(base.wrapping_add(symbol.st_value));
            }
        }
        Some(())
    }

    pub fn get(&self, name: &str) -> io::Result<u64> {
        self.addresses.get(name).copied().ok_or_else(|| io::ErrorKind::NotFound.into())
    }
}

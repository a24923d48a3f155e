//! Finds exported functions and variables in the files that a process has mapped.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;

use elf::ElfStream;
use elf::abi::PT_LOAD;
use elf::endian::LittleEndian;

use crate::linux::layout::PAGE_SIZE;
use crate::linux::sys::tracee::Tracee;

#[derive(Default)]
pub struct Symbols {
    addresses: BTreeMap<&'static str, u64>,
    /// Whether one of the files is a program in Go.
    pub is_go: bool,
}

impl Symbols {
    /// Looks for these names. The file with the lowest address wins, which is the executable.
    pub fn find(process: Tracee, names: &[&'static str]) -> io::Result<Symbols> {
        let mut symbols = Symbols::default();
        for line in process.mappings()?.lines() {
            // `START-END PERMISSIONS OFFSET DEVICE INODE PATH`
            let fields: Vec<&str> = line.splitn(6, ' ').collect();
            if let [range, _, "00000000", _, _, path] = fields[..]
                && let Some(start) = range.split('-').next().and_then(|it| u64::from_str_radix(it, 16).ok())
                && fs::metadata(path.trim_start()).is_ok_and(|it| it.is_file())
            {
                // Most mapped files are no ELF objects, or export nothing.
                _ = symbols.add_file(path.trim_start(), start, names);
            }
        }
        Ok(symbols)
    }

    fn add_file(&mut self, path: &str, start: u64, names: &[&'static str]) -> Option<()> {
        let mut file = ElfStream::<LittleEndian, _>::open_stream(File::open(path).ok()?).ok()?;
        self.is_go |= file.section_header_by_name(".go.buildinfo").is_ok_and(|section| section.is_some());
        let first = file.segments().iter().find(|segment| segment.p_type == PT_LOAD)?;
        let base = start.wrapping_sub(first.p_vaddr & !(PAGE_SIZE - 1));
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

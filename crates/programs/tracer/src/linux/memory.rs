//! Reads and writes the kernel's data structures in a thread's memory.

use std::io;

use super::clock::SECOND;
use super::layout::PAGE_SIZE;
use super::sys::tracee::Tracee;

/// The longest string that is read: the kernel's limit for one argument of a program.
const MAX_STRING: usize = 128 << 10;
/// The kernel's limit for the entries of an `iovec` array.
const MAX_BUFFERS: u64 = 1024;

/// The unit of the second field of a time, in nanoseconds.
#[derive(Clone, Copy)]
pub enum Fraction {
    /// A `timespec`.
    Nanoseconds = 1,
    /// A `timeval`.
    Microseconds = 1000,
}

/// Encodes 64-bit fields.
pub fn words(values: &[u64]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_le_bytes()).collect()
}

/// Decodes 64-bit fields.
pub fn parse_words(bytes: &[u8]) -> impl Iterator<Item = u64> {
    bytes.as_chunks().0.iter().map(|word| u64::from_le_bytes(*word))
}

/// The word that holds two fields of 32 bits.
pub fn halves(first: u32, second: u32) -> u64 {
    u64::from(first) | u64::from(second) << 32
}

impl Tracee {
    pub fn read<const N: usize>(self, address: u64) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.read_into(address, &mut bytes).map(|()| bytes)
    }

    /// Reads `length` bytes. The caller limits the length.
    pub fn read_bytes(self, address: u64, length: usize) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; length];
        self.read_into(address, &mut bytes).map(|()| bytes)
    }

    pub fn read_int(self, address: u64) -> io::Result<i32> {
        self.read(address).map(i32::from_le_bytes)
    }

    pub fn read_words<const N: usize>(self, address: u64) -> io::Result<[u64; N]> {
        let mut words = [[0; 8]; N];
        self.read_into(address, words.as_flattened_mut()).map(|()| words.map(u64::from_le_bytes))
    }

    /// Reads a C string, without its terminator.
    pub fn read_string(self, address: u64) -> io::Result<Vec<u8>> {
        let mut string = Vec::new();
        while string.len() <= MAX_STRING {
            // The next page may not be mapped.
            let start = address.wrapping_add(string.len() as u64);
            let chunk = self.read_bytes(start, (PAGE_SIZE - start % PAGE_SIZE).min(256) as usize)?;
            string.extend(chunk.iter().take_while(|byte| **byte != 0));
            if chunk.contains(&0) {
                return Ok(string);
            }
        }
        Err(io::Error::from_raw_os_error(libc::EFAULT))
    }

    /// Reads a time in nanoseconds. Times beyond 292 years saturate, and negative ones count as 0.
    pub fn read_time(self, address: u64, fraction: Fraction) -> io::Result<i64> {
        let [seconds, rest] = self.read_words(address)?.map(|word| (word as i64).max(0));
        Ok(seconds.saturating_mul(SECOND).saturating_add(rest.saturating_mul(fraction as i64)))
    }

    /// Reads a timeout, for which a null pointer means none.
    pub fn read_timeout(self, address: u64, fraction: Fraction) -> io::Result<Option<i64>> {
        (address != 0).then(|| self.read_time(address, fraction)).transpose()
    }

    /// Reads an `iovec` array, as pairs of an address and a length.
    pub fn read_buffers(self, address: u64, count: u64) -> io::Result<Vec<(u64, u64)>> {
        let bytes = self.read_bytes(address, count.min(MAX_BUFFERS) as usize * 16)?;
        let fields: Vec<u64> = parse_words(&bytes).collect();
        Ok(fields.as_chunks().0.iter().map(|[address, length]| (*address, *length)).collect())
    }

    /// Writes a result that the caller may decline with a null pointer.
    pub fn write_optional(self, address: u64, bytes: &[u8]) -> io::Result<()> {
        if address == 0 { Ok(()) } else { self.write(address, bytes) }
    }

    /// Writes a time, unless the pointer is null.
    pub fn write_time(self, address: u64, nanoseconds: i64, fraction: Fraction) -> io::Result<()> {
        let nanoseconds = nanoseconds.max(0);
        let fields = [nanoseconds / SECOND, nanoseconds % SECOND / fraction as i64];
        self.write_optional(address, &words(&fields.map(|field| field as u64)))
    }

    /// Writes a value whose buffer size is the `socklen_t` at `length_address`, and stores its size there.
    pub fn write_sized(self, address: u64, length_address: u64, bytes: &[u8]) -> io::Result<()> {
        let length = bytes.len().min(self.read_int(length_address)? as u32 as usize);
        self.write(address, &bytes[..length])?;
        self.write(length_address, &(length as u32).to_le_bytes())
    }
}

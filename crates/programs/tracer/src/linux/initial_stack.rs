//! Reads and builds the stack with which a program starts: its arguments, its environment and the auxiliary vector.

use std::io;

use super::memory::words;
use super::sys::tracee::Tracee;

/// The value of an entry of the auxiliary vector.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Value {
    Number(u64),
    /// Bytes on the stack, to which the entry points.
    Bytes(Vec<u8>),
}

/// The contents of the stack. Strings include their terminators.
pub struct InitialStack {
    pub arguments: Vec<Vec<u8>>,
    pub env: Vec<Vec<u8>>,
    pub auxiliary: Vec<(u64, Value)>,
}

/// A stack that ends at a given address.
pub struct StackImage {
    /// The stack pointer, at which `bytes` start.
    pub pointer: u64,
    pub bytes: Vec<u8>,
    pub auxiliary_vector: Vec<u8>,
}

impl InitialStack {
    /// Reads the stack that the kernel has built.
    pub fn read(tracee: Tracee, pointer: u64) -> io::Result<InitialStack> {
        // The first word is the number of arguments.
        let mut addresses = (pointer + 8..).step_by(8);
        let mut next = || tracee.read_words(addresses.next().expect("the range is endless")).map(|[word]| word);
        let string = |address| tracee.read_string(address).map(|string| [string, vec![0]].concat());
        let (mut lists, mut auxiliary) = ([Vec::new(), Vec::new()], Vec::new());
        for list in &mut lists {
            while let address @ 1.. = next()? {
                list.push(string(address)?);
            }
        }
        while let key @ 1.. = next()? {
            let is_string = matches!(key, libc::AT_EXECFN | libc::AT_PLATFORM);
            auxiliary.push((key, if is_string { Value::Bytes(string(next()?)?) } else { Value::Number(next()?) }));
        }
        let [arguments, env] = lists;
        Ok(InitialStack { arguments, env, auxiliary })
    }

    /// The number that the auxiliary vector has for a key, or 0.
    pub fn number(&self, key: u64) -> u64 {
        match self.auxiliary.iter().find(|(other, _)| *other == key) {
            Some((_, Value::Number(number))) => *number,
            _ => 0,
        }
    }

    pub fn set(&mut self, key: u64, value: Value) {
        match self.auxiliary.iter_mut().find(|(other, _)| *other == key) {
            Some(entry) => entry.1 = value,
            None => self.auxiliary.push((key, value)),
        }
    }

    /// Lays out the stack below `top`. The strings are adjacent and in order, which `setproctitle` relies on.
    pub fn image(&self, top: u64) -> StackImage {
        let pointed_to = self.auxiliary.iter().filter_map(|(_, value)| match value {
            Value::Bytes(bytes) => Some(bytes),
            Value::Number(_) => None,
        });
        let data: Vec<u8> = self.arguments.iter().chain(&self.env).chain(pointed_to).flatten().copied().collect();
        let data_start = top - 8 - data.len() as u64;
        let mut next = data_start;
        let mut address_of = |bytes: &Vec<u8>| {
            next += bytes.len() as u64;
            next - bytes.len() as u64
        };

        let mut table = vec![self.arguments.len() as u64];
        for list in [&self.arguments, &self.env] {
            table.extend(list.iter().map(&mut address_of).chain([0]));
        }
        let auxiliary_start = table.len();
        for (key, value) in &self.auxiliary {
            table.push(*key);
            table.push(match value {
                Value::Number(number) => *number,
                Value::Bytes(bytes) => address_of(bytes),
            });
        }
        table.extend([0, 0]);

        let pointer = (data_start - 8 * table.len() as u64) & !15;
        let mut bytes = words(&table);
        bytes.resize((data_start - pointer) as usize, 0);
        bytes.extend(data);
        StackImage { pointer, bytes, auxiliary_vector: words(&table[auxiliary_start..]) }
    }
}

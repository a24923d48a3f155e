//! Finds the real file that `execve` must run. For a script that is its interpreter, which the kernel would look up
//! outside the overlay, and would give the script's real path.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::fs::Access;

use super::elf::Elf;
use super::initial_stack::{InitialStack, Value};
use super::overlay::{Caller, Entry, Tree, errno};
use crate::Attributes;

/// The number of bytes of a script's first line that Linux reads.
const MAX_LINE: u64 = 255;
/// Linux's limit on scripts that are the interpreters of each other.
const MAX_SCRIPTS: usize = 5;

pub struct Executable {
    /// The file that the kernel executes.
    pub real: PathBuf,
    /// The program with its canonical path, if `real` is its dynamic loader.
    pub mapped: Option<(Elf, PathBuf)>,
    /// The attributes of a container's program, which may set the user.
    pub attributes: Option<Attributes>,
    /// The path that the program passed.
    passed: PathBuf,
    /// The interpreters with their options, and then that path, all as programs see them.
    words: Vec<PathBuf>,
}

impl Executable {
    /// `base` is the canonical path of the caller's current directory.
    pub fn find(tree: &mut Tree, caller: Caller<'_>, base: &Path, passed: &Path) -> io::Result<Executable> {
        let passed = passed.to_owned();
        let mut words = vec![tree.with_alias(passed.clone())];
        for _ in 0..=MAX_SCRIPTS {
            let Entry { real, path, .. } = tree.resolve_executable(caller, base, &words[0])?;
            let mut start = Vec::new();
            // In /proc/self, the tracer would find its own files.
            if !real.starts_with("/proc") {
                rustix::fs::access(&real, Access::EXEC_OK)?;
                if let Some(Ok(file)) = real.is_file().then(|| File::open(&real)) {
                    file.take(MAX_LINE).read_to_end(&mut start)?;
                }
            }
            match interpreter(&start) {
                found if !found.is_empty() => {
                    words = found.into_iter().map(|word| tree.with_alias(word)).chain(words).collect()
                }
                _ if tree.container.is_none() => {
                    return Ok(Executable { real, mapped: None, attributes: None, passed, words });
                }
                _ => {
                    let (elf, attributes) = (read_program(&real)?, tree.attributes_at(&real).map(|it| it.0));
                    let Some(loader) = &elf.interpreter else {
                        return Ok(Executable { real, mapped: None, attributes, passed, words });
                    };
                    let real = tree.resolve_executable(caller, base, loader)?.real;
                    return match read_program(&real)?.interpreter {
                        None => Ok(Executable { real, mapped: Some((elf, path)), attributes, passed, words }),
                        Some(_) => errno(libc::ELIBBAD),
                    };
                }
            }
        }
        errno(libc::ELOOP)
    }

    /// The name that Linux would give the process.
    pub fn name(&self) -> &Path {
        self.words[self.words.len() - 1].file_name().unwrap_or_default().as_ref()
    }

    /// Gives the new program the arguments that it would have without an overlay, with the shown paths of the executables.
    pub fn restore_arguments(&self, stack: &mut InitialStack) {
        let words: Vec<Vec<u8>> = self.words.iter().map(|word| [word.as_os_str().as_bytes(), &[0]].concat()).collect();
        stack.set(libc::AT_EXECFN, Value::Bytes(words[words.len() - 1].clone()));
        let is_named_by_path = stack
            .arguments
            .first()
            .is_some_and(|name| name.strip_suffix(&[0]) == Some(self.passed.as_os_str().as_bytes()));
        if words.len() > 1 || is_named_by_path {
            stack.arguments.splice(..stack.arguments.len().min(1), words);
        }
    }
}

/// Reads a container's program. One without a name cannot be mapped after `execve` has closed its descriptor.
fn read_program(real: &Path) -> io::Result<Elf> {
    if real.starts_with("/proc") || !real.metadata()?.is_file() { errno(libc::EACCES) } else { Elf::read(real) }
}

/// The interpreter and the optional argument that the start of a script names. Empty for another file.
fn interpreter(start: &[u8]) -> Vec<PathBuf> {
    let line = start.strip_prefix(b"#!").and_then(|rest| rest.split(|byte| b"\n\0".contains(byte)).next());
    let words = trim(line.unwrap_or_default()).splitn(2, |byte| b" \t".contains(byte));
    words.filter(|word| !word.is_empty()).map(|word| OsStr::from_bytes(trim(word)).into()).collect()
}

/// Removes spaces and tabs at both ends. A carriage return stays, as in Linux.
fn trim(mut text: &[u8]) -> &[u8] {
    while let [b' ' | b'\t', rest @ ..] | [rest @ .., b' ' | b'\t'] = text {
        text = rest;
    }
    text
}

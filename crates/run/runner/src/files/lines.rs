//! Reads and appends JSON Lines files. If a writer is killed in the middle of a line, readers skip that last line.

use std::collections::BTreeSet;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::marker::PhantomData;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use results::json::Json;
use serde::Serialize;

use crate::error::CliError;
use crate::files::input::{self, TEXT_LIMIT};
use crate::files::output;

/// The prefix of every line.
const LINE_PREFIX: &[u8] = b"{\"key\":\"";

/// An append-only file with one line per finished result. Several commands may append to it at once.
pub struct JsonLines<T> {
    path: PathBuf,
    file: File,
    line_type: PhantomData<fn(&T)>,
}

impl<T: Json> JsonLines<T> {
    /// Opens or creates the file and its folder, and passes each existing line to `on_line`.
    pub fn open(path: &Path, mut on_line: impl FnMut(T)) -> Result<JsonLines<T>, CliError> {
        // Reading the file makes it an input, which only this type may open again.
        static OPENED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
        if OPENED.lock().expect("the lock is not poisoned").insert(path.to_owned()) {
            output::refuse_input(path)?;
        }
        let folder = output::folder_of(path);
        output::create_folder(folder).map_err(|error| CliError::file(folder, "create the folder", &error))?;
        let write_error = |error: io::Error| CliError::file(path, "write", &error);
        let file = OpenOptions::new().create(true).append(true).open(path).map_err(write_error)?;
        with_lock(&file, |mut file| {
            let end = read_lines(path, |line| {
                on_line(line);
                Ok(())
            })?;
            // Repair the end of the file, so that the next result starts on a new line.
            match end {
                LastLine::Complete => Ok(()),
                LastLine::WithoutNewline => file.write_all(b"\n").map_err(write_error),
                LastLine::TruncatedAt(length) => file.set_len(length).map_err(write_error),
            }
        })?;
        Ok(JsonLines { path: path.to_owned(), file, line_type: PhantomData })
    }

    /// Appends one line under the file lock.
    pub fn append(&mut self, line: &T) -> Result<(), CliError> {
        let line = end_line(line.to_json())?;
        let written = with_lock(&self.file, |mut file| file.write_all(line.as_bytes()));
        written.map_err(|error| CliError::file(&self.path, "write", &error))
    }
}

/// Serializes a value as one line, with its ending.
pub fn json_line(value: &impl Serialize) -> Result<String, CliError> {
    end_line(serde_json::to_string(value))
}

/// Adds the line ending to a value that has been serialized.
pub fn end_line(json: serde_json::Result<String>) -> Result<String, CliError> {
    Ok(json.map_err(CliError::broken)? + "\n")
}

/// Runs `action` under an exclusive file lock. Lock errors are ignored, so a file system without locks still works for
/// one command at a time.
fn with_lock<R>(file: &File, action: impl FnOnce(&File) -> R) -> R {
    let _ = file.lock();
    let result = action(file);
    let _ = file.unlock();
    result
}

/// The state of a file's last line.
enum LastLine {
    Complete,
    WithoutNewline,
    /// The last line is incomplete and begins at this byte offset.
    TruncatedAt(u64),
}

/// Passes each line of a file to `on_line`. Skips an incomplete last line.
pub fn read<T: Json>(path: &Path, on_line: impl FnMut(T) -> Result<(), CliError>) -> Result<(), CliError> {
    read_lines(path, on_line).map(drop)
}

fn read_lines<T: Json>(path: &Path, mut on_line: impl FnMut(T) -> Result<(), CliError>) -> Result<LastLine, CliError> {
    let mut file = BufReader::new(input::open(path)?);
    let (mut line, mut number, mut start) = (Vec::new(), 0, 0);
    loop {
        number += 1;
        let invalid = |reason: String| CliError::input(format!("error: {}:{number}: {reason}", path.display()));
        line.clear();
        let length = file.by_ref().take(TEXT_LIMIT + 1).read_until(b'\n', &mut line);
        let length = length.map_err(|error| CliError::file(path, "read", &error))? as u64;
        if length == 0 {
            return Ok(LastLine::Complete);
        }
        if length > TEXT_LIMIT {
            return Err(invalid(format!(
                "not a result: the line is longer than the limit of {} MiB",
                TEXT_LIMIT >> 20
            )));
        }
        let is_last = !line.ends_with(b"\n");
        // A file with a single line may belong to another program, and must then not be truncated.
        let is_ours = start > 0 || line.iter().zip(LINE_PREFIX).all(|(found, expected)| found == expected);
        match T::from_json(&line) {
            Ok(line) => on_line(line)?,
            Err(error) if is_last && is_ours && !error.is_data() => return Ok(LastLine::TruncatedAt(start)),
            Err(error) => return Err(invalid(format!("not a result of this version: {error}"))),
        }
        if is_last {
            return Ok(LastLine::WithoutNewline);
        }
        start += length;
    }
}

//! Reads a test's input files, and saves a failing run.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use encoding::Charset;
use plan::Plan;
use sim::Outcome;
use trace::TraceWriter;

/// The size limit of a scenario or a properties file, in bytes.
const MAX_FILE_BYTES: u64 = plan::limits::FILE_BYTES;

/// The file that names the test and the scenario that a run's folder belongs to. `odradek replay` looks for it.
const OWNER_FILE: &str = "test.txt";

/// Reads a scenario or a properties file. Panics if it cannot be read.
pub fn read(file: &Path, charset: Charset) -> String {
    let (mut bytes, name) = (Vec::new(), file.display());
    let read = File::open(file).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes));
    let length = read
        .unwrap_or_else(|error| panic!("cannot read {name}: {error}; paths are relative to the folder of Cargo.toml"));
    assert!(
        length as u64 <= MAX_FILE_BYTES,
        "cannot read {name}: it is larger than the limit of {} MiB",
        MAX_FILE_BYTES >> 20
    );
    charset.decode(&bytes).unwrap_or_else(|reason| panic!("cannot read {name}: {reason}"))
}

/// Claims the first of the folders `NAME`, `NAME@2`, `NAME@3`, ... under `root` that is new or already belongs to
/// `owner`. Several tests may share a scenario and fail at the same time.
pub fn claim_folder(root: &Path, name: &str, owner: &str) -> io::Result<PathBuf> {
    fs::create_dir_all(root)?;
    let (mut folder, mut number) = (root.join(name), 1);
    loop {
        match fs::create_dir(&folder) {
            Ok(()) => return fs::write(folder.join(OWNER_FILE), owner).map(|()| folder),
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
            Err(_) if fs::read_to_string(folder.join(OWNER_FILE)).is_ok_and(|found| found == owner) => {
                return Ok(folder);
            }
            Err(_) => number += 1,
        }
        folder = root.join(format!("{name}@{number}"));
    }
}

/// Writes the files of a run directory, and returns the path of the trace.
pub fn write_run(folder: &Path, plan: &Plan, outcome: &Outcome) -> io::Result<PathBuf> {
    let header = outcome.trace_header(plan, "unknown");
    let trace = folder.join("trace.jsonl.zst");
    write_atomically(&trace, |file| {
        let mut writer = TraceWriter::new(file, &header, true)?;
        outcome.events.iter().try_for_each(|event| writer.event(event))?;
        writer.finish().map(drop)
    })?;
    let verdict = serde_json::to_string(&outcome.record)? + "\n";
    let digest = plan.masker().hide(outcome.digest().render(false));
    for (name, text) in
        [("plan.toml", &plan.to_stored_toml(&|_, _| ())), ("digest.txt", &digest), ("verdict.json", &verdict)]
    {
        write_atomically(&folder.join(name), |mut file| file.write_all(text.as_bytes()))?;
    }
    trace.canonicalize()
}

/// Writes a temporary file, then renames it to `path`.
fn write_atomically(path: &Path, write: impl FnOnce(&File) -> io::Result<()>) -> io::Result<()> {
    let temporary = path.with_file_name(format!(".odradek-{}", std::process::id()));
    let file = File::create(&temporary)?;
    let replaced = write(&file).and_then(|()| file.sync_all()).and_then(|()| fs::rename(&temporary, path));
    replaced.inspect_err(|_| drop(fs::remove_file(&temporary)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scenario_in_utf_16_is_read() {
        let file = std::env::temp_dir().join(format!("odradek-utf-16-{}.toml", std::process::id()));
        let units = "\u{feff}intent = \"안녕\"\r\n".encode_utf16();
        fs::write(&file, Vec::from_iter(units.flat_map(u16::to_le_bytes))).unwrap();
        let text = read(&file, Charset::Utf8);
        fs::remove_file(&file).unwrap();
        assert_eq!(text, "intent = \"안녕\"\n");
    }

    #[test]
    fn claim_folder_reuses_only_a_folder_with_the_same_owner() {
        let root = std::env::temp_dir().join(format!("odradek-claims-{}", std::process::id()));
        fs::create_dir_all(root.join("m-1")).unwrap();
        let claimed = ["one", "two", "one"].map(|owner| claim_folder(&root, "m-1", owner).unwrap());
        fs::remove_dir_all(&root).unwrap();
        assert_eq!(claimed, ["m-1@2", "m-1@3", "m-1@2"].map(|name| root.join(name)));
    }
}

//! Adds the seeds to `fuzz/corpus`, which cargo-fuzz reads, with one folder per target and one file per input.

#![allow(clippy::disallowed_methods, reason = "the corpus is written to files")]

use std::fs;
use std::io;
use std::path::Path;

use odradek_fuzzing::{TARGETS, seeds};

fn main() -> io::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../fuzz/corpus");
    for target in TARGETS {
        let folder = root.join(target);
        fs::create_dir_all(&folder)?;
        for (name, bytes) in seeds::of_target(target) {
            fs::write(folder.join(name), bytes)?;
        }
    }
    Ok(())
}

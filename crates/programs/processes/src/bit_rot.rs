//! Flips bits in a real file of an original, and restores those that have not been overwritten.

// The damaged files are real ones.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::Path;

use host::Entropy;

/// The number of bytes on each side of a flipped bit that show whether it has been overwritten. One byte alone could
/// get the same value again by chance.
const CONTEXT: u64 = 16;

/// The flipped bits of one file, which may be renamed or removed later.
pub struct BitRot {
    file: File,
    flips: Vec<Flip>,
}

struct Flip {
    position: u64,
    mask: u8,
    /// The bytes around `position` after this flip.
    context: Vec<u8>,
}

impl BitRot {
    /// Flips `count` bits in a range of the file, which must not be empty.
    pub fn apply(path: &Path, range: Range<u64>, count: u32, entropy: &mut Entropy) -> io::Result<BitRot> {
        let mut rot = BitRot { file: File::options().read(true).write(true).open(path)?, flips: Vec::new() };
        for _ in 0..count {
            let (position, mask) = (range.start + entropy.below(range.end - range.start), 1 << entropy.below(8));
            rot.flip(position, mask)?;
            let context = rot.read_around(position)?;
            rot.flips.push(Flip { position, mask, context });
        }
        Ok(rot)
    }

    /// Undoes the flips whose bytes are still in the file.
    pub fn heal(mut self) -> io::Result<()> {
        while let Some(Flip { position, mask, context }) = self.flips.pop() {
            if self.read_around(position)?.starts_with(&context) {
                self.flip(position, mask)?;
            }
        }
        Ok(())
    }

    fn read_around(&mut self, position: u64) -> io::Result<Vec<u8>> {
        let (start, mut bytes) = (position.saturating_sub(CONTEXT), Vec::new());
        self.file.seek(SeekFrom::Start(start))?;
        (&self.file).take(position + CONTEXT - start).read_to_end(&mut bytes).map(|_| bytes)
    }

    fn flip(&mut self, position: u64, mask: u8) -> io::Result<()> {
        let mut byte = [0];
        self.file.seek(SeekFrom::Start(position))?;
        self.file.read_exact(&mut byte)?;
        self.file.seek(SeekFrom::Start(position))?;
        self.file.write_all(&[byte[0] ^ mask])
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    /// The content of a file of 100 bytes after 20 flips, `change`, and the healing.
    fn after_healing(change: impl FnOnce(&Path)) -> Vec<u8> {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("0.log");
        fs::write(&path, [7; 100]).expect("the file is written");
        let rot = BitRot::apply(&path, 0..100, 20, &mut Entropy::new(1, &["test"])).expect("the file exists");
        assert_ne!(fs::read(&path).expect("the file exists"), [7; 100]);
        change(&path);
        rot.heal().expect("the file is open");
        fs::read(&path).expect("the file exists")
    }

    #[test]
    fn healing_restores_a_file_that_has_grown() {
        let append = |path: &Path| File::options().append(true).open(path).unwrap().write_all(&[7; 50]).unwrap();
        assert_eq!(after_healing(append), [7; 150]);
    }

    #[test]
    fn healing_leaves_a_truncated_and_rewritten_file_alone() {
        assert_eq!(after_healing(|path| fs::write(path, [9; 60]).unwrap()), [9; 60]);
    }
}

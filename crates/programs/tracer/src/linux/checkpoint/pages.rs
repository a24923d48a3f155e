//! Writes and reads the bulk of a checkpoint: the pages of memory and of files that are not zero.
//!
//! The pages are not compressed. LZ4 would save two thirds of the space, and take more time than all other work on a checkpoint.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;

use rustix::fs::SeekFrom;
use serde::{Deserialize, Serialize};

use crate::linux::layout::PAGE_SIZE;

/// The size of the pieces in which bytes are copied. It fits into the processor's cache.
pub const CHUNK: u64 = 256 << 10;

/// Some bytes of a file or an address space, whose blocks follow each other in the checkpoint.
#[derive(Default, Serialize, Deserialize)]
pub struct Pages {
    /// The position of the first block in the checkpoint.
    position: u64,
    blocks: Vec<Block>,
}

#[derive(Serialize, Deserialize)]
struct Block {
    /// The offset or address of the first byte.
    offset: u64,
    length: usize,
}

impl Pages {
    pub fn bytes(&self) -> u64 {
        self.blocks.iter().map(|block| block.length as u64).sum()
    }

    /// Passes each block to `write`, with its offset.
    pub fn read(&self, checkpoint: &File, write: &dyn Fn(u64, &[u8]) -> io::Result<()>) -> io::Result<()> {
        let (mut position, mut buffer) =
            (self.position, vec![0; self.blocks.iter().map(|it| it.length).max().unwrap_or(0)]);
        for block in &self.blocks {
            checkpoint.read_exact_at(&mut buffer[..block.length], position)?;
            write(block.offset, &buffer[..block.length])?;
            position += block.length as u64;
        }
        Ok(())
    }

    /// Copies the bytes to their offsets in a file.
    pub fn restore(&self, checkpoint: &File, file: &File) -> io::Result<()> {
        self.read(checkpoint, &|offset, bytes| file.write_all_at(bytes, offset))
    }
}

/// Appends pages to a checkpoint.
pub struct PageWriter<'a> {
    output: &'a mut dyn Write,
    position: u64,
    buffer: Vec<u8>,
}

impl<'a> PageWriter<'a> {
    pub fn new(output: &'a mut dyn Write) -> PageWriter<'a> {
        PageWriter { output, position: 0, buffer: vec![0; CHUNK as usize] }
    }

    /// The number of bytes so far.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Begins a new object. All its ranges must be added before another begins.
    pub fn begin(&self) -> Pages {
        Pages { position: self.position, blocks: Vec::new() }
    }

    /// Adds a range, for which `read` fills a buffer from an offset. Pages of zeros are left out unless `keeps_zeros`.
    pub fn add(
        &mut self,
        pages: &mut Pages,
        range: std::ops::Range<u64>,
        keeps_zeros: bool,
        read: &dyn Fn(u64, &mut [u8]) -> io::Result<()>,
    ) -> io::Result<()> {
        const ZEROS: [u8; PAGE_SIZE as usize] = [0; PAGE_SIZE as usize];
        for start in range.clone().step_by(CHUNK as usize) {
            let chunk = &mut self.buffer[..(range.end - start).min(CHUNK) as usize];
            read(start, chunk)?;
            let is_kept = chunk.chunks(ZEROS.len()).map(|page| keeps_zeros || *page != ZEROS[..page.len()]);
            let mut done = 0;
            for run in Vec::from_iter(is_kept).chunk_by(|one, next| one == next) {
                let (offset, bytes) =
                    (start + done as u64, &chunk[done..chunk.len().min(done + run.len() * ZEROS.len())]);
                done += bytes.len();
                if run[0] {
                    self.output.write_all(bytes)?;
                    self.position += bytes.len() as u64;
                    pages.blocks.push(Block { offset, length: bytes.len() });
                }
            }
        }
        Ok(())
    }

    /// Saves the content of a file, without reading its holes. Moves the file's offset.
    pub fn add_file(&mut self, file: &File) -> io::Result<Pages> {
        let (mut pages, mut end) = (self.begin(), 0);
        loop {
            let start = match rustix::fs::seek(file, SeekFrom::Data(end)) {
                Err(rustix::io::Errno::NXIO) => return Ok(pages),
                result => result?,
            };
            end = rustix::fs::seek(file, SeekFrom::Hole(start))?;
            self.add(&mut pages, start..end, false, &|offset, buffer| file.read_exact_at(buffer, offset))?;
        }
    }
}

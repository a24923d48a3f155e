//! Keeps the lock's holder across restarts of the store, as an NFSv4 server keeps its list of clients.
//!
//! The file has two slots that are overwritten in turn, so that a change survives a torn write and needs no free space.

use std::io;

use host::{Disk, Open};

use crate::codec::{Reader, Writer};

pub const PATH: &str = "lock";
/// The maximum length of a holder's name in bytes.
pub const MAX_NAME: usize = 255;
/// One page.
const SLOT: usize = 4096;

/// The content of a slot.
#[derive(Default)]
pub struct LockFile {
    /// The number of writes.
    version: u64,
    pub epoch: u64,
    pub holder: Option<String>,
}

impl LockFile {
    pub fn read(disk: &Disk) -> io::Result<LockFile> {
        if !disk.exists(PATH) {
            return Ok(LockFile::default());
        }
        let latest = disk.read(PATH)?.chunks(SLOT).filter_map(LockFile::decode).max_by_key(|slot| slot.version);
        latest.ok_or_else(|| io::Error::other("the file is damaged; stop the brokers and delete it"))
    }

    pub async fn write(&mut self, disk: &Disk, epoch: u64, holder: Option<&str>) -> io::Result<()> {
        let next = LockFile { version: self.version + 1, epoch, holder: holder.map(str::to_owned) };
        if self.version == 0 {
            disk.write_atomically(PATH, &next.encode().repeat(2)).await?;
        } else {
            let file = disk.open(PATH, Open::Existing)?;
            file.write_at(next.version % 2 * SLOT as u64, &next.encode())?;
            file.sync().await?;
        }
        *self = next;
        Ok(())
    }

    fn encode(&self) -> Vec<u8> {
        let (mut fields, mut slot) = (Writer::default(), Writer::default());
        fields.u64(self.version).u64(self.epoch).bytes(self.holder.as_deref().unwrap_or(""));
        slot.u64(crc32c::crc32c(&fields.0).into()).bytes(&fields.0).0.resize(SLOT, 0);
        slot.0
    }

    fn decode(slot: &[u8]) -> Option<LockFile> {
        let mut slot = Reader(slot);
        let checksum = slot.u64()?;
        let mut fields = Reader(slot.slice().filter(|fields| u64::from(crc32c::crc32c(fields)) == checksum)?);
        let (version, epoch, holder) = (fields.u64()?, fields.u64()?, fields.text()?);
        Some(LockFile { version, epoch, holder: (!holder.is_empty()).then_some(holder) })
    }
}

//! Reads the files of an OCI layout or of `docker save`, from a folder or from an archive.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Take};
use std::ops::Range;
use std::path::{Path, PathBuf};

use crate::error::{ImageError, invalid};

/// The limit for a manifest or a configuration, in bytes.
const MAX_DOCUMENT_BYTES: u64 = 8 << 20;
/// The limit for a compressed archive after its decompression, in bytes.
const MAX_ARCHIVE_BYTES: u64 = 32 << 30;
const GZIP: &[u8] = b"\x1f\x8b";
const ZSTD: &[u8] = b"\x28\xb5\x2f\xfd";

pub enum Source {
    Folder(PathBuf),
    /// An archive without compression, and the bytes of each of its files.
    Archive(PathBuf, BTreeMap<PathBuf, Range<u64>>),
}

/// Decompresses gzip and zstd, and passes anything else on.
pub fn decompress<'a>(reader: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let mut reader = BufReader::with_capacity(128 << 10, reader);
    Ok(match reader.fill_buf()? {
        start if start.starts_with(GZIP) => Box::new(flate2::bufread::MultiGzDecoder::new(reader)),
        start if start.starts_with(ZSTD) => Box::new(zstd::Decoder::with_buffer(reader)?),
        _ => Box::new(reader),
    })
}

/// A path without `.` and `..`, which cannot leave the source.
fn normalize(path: &Path) -> PathBuf {
    let from_root = path_clean::clean(Path::new("/").join(path));
    from_root.components().skip(1).collect()
}

fn list_archive(path: &Path) -> io::Result<BTreeMap<PathBuf, Range<u64>>> {
    let (mut files, mut links) = (BTreeMap::new(), Vec::new());
    for entry in tar::Archive::new(File::open(path)?).entries_with_seek()? {
        let entry = entry?;
        let (name, start) = (normalize(&entry.path()?), entry.raw_file_position());
        match entry.link_name()? {
            // `docker save` stores a repeated layer once.
            Some(target) => links.push((normalize(&name.with_file_name(&*target)), name)),
            None => _ = files.insert(name, start..start.saturating_add(entry.size())),
        }
    }
    for (target, name) in links {
        files.extend(files.get(&target).cloned().map(|range| (name, range)));
    }
    Ok(files)
}

impl Source {
    /// A compressed archive is decompressed into the folder `scratch`.
    pub fn open(path: &Path, scratch: &Path) -> Result<Source, ImageError> {
        if path.is_dir() {
            return Ok(Source::Folder(path.to_owned()));
        }
        let damaged = |_| ImageError::Invalid(format!("{} is not a tar archive, or is truncated", path.display()));
        let (mut start, mut plain) = (Vec::new(), path.to_owned());
        let read = File::open(path).and_then(|file| file.take(4).read_to_end(&mut start));
        read.map_err(|source| ImageError::Unreadable { path: path.to_owned(), source })?;
        if start.starts_with(GZIP) || start.starts_with(ZSTD) {
            plain = scratch.join("plain.tar");
            match io::copy(&mut decompress(File::open(path)?)?.take(MAX_ARCHIVE_BYTES), &mut File::create(&plain)?) {
                Ok(MAX_ARCHIVE_BYTES) => {
                    return Err(ImageError::TooLarge(format!(
                        "its archive has more than {} GiB",
                        MAX_ARCHIVE_BYTES >> 30
                    )));
                }
                Err(error) if error.raw_os_error().is_some() => return Err(error.into()),
                result => _ = result.map_err(damaged)?,
            }
        }
        Ok(Source::Archive(plain.clone(), list_archive(&plain).map_err(damaged)?))
    }

    /// Opens a file. The limit is the number of its bytes that exist.
    pub fn file(&self, name: &str) -> Result<Take<File>, ImageError> {
        let (path, range) = match self {
            Source::Folder(folder) => (folder.join(normalize(name.as_ref())), Some(0..u64::MAX)),
            Source::Archive(path, files) => (path.clone(), files.get(&normalize(name.as_ref())).cloned()),
        };
        let Some(range) = range.filter(|_| path.is_file()) else { return invalid(format!("it lacks the file {name}")) };
        let open = || {
            let mut file = File::open(&path)?;
            let length = range.end.min(file.metadata()?.len()).saturating_sub(range.start);
            file.seek(SeekFrom::Start(range.start)).map(|_| file.take(length))
        };
        open().map_err(|source| ImageError::Unreadable { path, source })
    }

    /// Reads a manifest or a configuration.
    pub fn document(&self, name: &str) -> Result<Vec<u8>, ImageError> {
        let (mut file, mut bytes) = (self.file(name)?, Vec::new());
        if file.limit() > MAX_DOCUMENT_BYTES {
            return invalid(format!("{name} has more than {} MiB", MAX_DOCUMENT_BYTES >> 20));
        }
        file.read_to_end(&mut bytes)
            .map(|_| bytes)
            .map_err(|source| ImageError::Unreadable { path: name.into(), source })
    }
}

//! Reads and writes the manifest of a data directory. Each kind of broker has fields and a format version of its own.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::ServeError;

/// The manifest's name in the data directory.
pub(crate) const MANIFEST: &str = "odradek-data.json";

/// Reads the manifest of the data directory `root` with `parse`. Returns `None` if there is no such file.
pub(crate) fn read<T>(root: &Path, parse: fn(&[u8]) -> Result<T, String>) -> Result<Option<T>, ServeError> {
    let path = root.join(MANIFEST);
    match fs::read(&path) {
        Ok(bytes) => parse(&bytes).map(Some).map_err(|problem| ServeError::Data { path, problem }),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(ServeError::file("read", &path)(error)),
    }
}

/// Parses a manifest whose format is not newer than `newest`. `help` is the remedy for a damaged file.
pub(crate) fn parse<T: DeserializeOwned>(bytes: &[u8], newest: u32, help: &str) -> Result<T, String> {
    // The version is read first, since the other fields of a newer format are unknown.
    #[derive(Deserialize)]
    struct Versioned {
        version: u32,
    }
    let damaged = |error| format!("is damaged: {error}\nhelp: {help}");
    let Versioned { version } = serde_json::from_slice(bytes).map_err(damaged)?;
    if version > newest {
        return Err(format!(
            "has format version {version}, and this release reads up to {newest}\n\
             help: use the release that wrote it, or choose another --data"
        ));
    }
    serde_json::from_slice(bytes).map_err(damaged)
}

/// Writes the manifest atomically and durably. Without `replace`, fails with `AlreadyExists` if there is one.
pub(crate) fn write(root: &Path, manifest: &impl Serialize, replace: bool) -> io::Result<()> {
    // The name begins with a dot, so that a file left by a crash does not make the directory a foreign one.
    let create = |path: &Path| File::create_new(path);
    let mut temporary = tempfile::Builder::new().prefix(".odradek-data-").make_in(root, create)?;
    writeln!(temporary, "{}", serde_json::to_string(manifest).expect("the manifest serializes to JSON"))?;
    temporary.as_file().sync_all()?;
    let path = root.join(MANIFEST);
    let persisted = if replace { temporary.persist(path) } else { temporary.persist_noclobber(path) };
    persisted.map_err(|failed| failed.error)?;
    File::open(root)?.sync_all()
}

//! Describes an unpacked image.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tracer::{AttributeTable, Overlay};

use crate::files::follow;

/// The folder with an image's files, and the file beside it with their attributes.
pub const ROOT: &str = "root";
pub const ATTRIBUTES: &str = "attributes.json";
/// Docker's PATH for an image without one.
pub const DEFAULT_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The defaults of an image's containers, with the names of the OCI Image Format.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
#[allow(missing_docs)]
pub struct Config {
    pub entrypoint: Option<Vec<String>>,
    pub cmd: Option<Vec<String>>,
    pub env: Option<Vec<String>>,
    pub user: Option<String>,
    pub working_dir: Option<String>,
    pub stop_signal: Option<String>,
    volumes: Option<BTreeMap<String, serde_json::Value>>,
    exposed_ports: Option<BTreeMap<String, serde_json::Value>>,
    healthcheck: Option<Healthcheck>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Healthcheck {
    test: Option<Vec<String>>,
}

impl Config {
    /// The names and values of the variables.
    pub fn variables(&self) -> impl DoubleEndedIterator<Item = (&str, &str)> {
        self.env.iter().flatten().filter_map(|variable| variable.split_once('='))
    }

    /// The paths of `VOLUME`.
    pub fn volumes(&self) -> impl Iterator<Item = &String> {
        self.volumes.iter().flat_map(BTreeMap::keys)
    }

    /// The TCP ports of `EXPOSE`.
    pub fn ports(&self) -> Vec<u16> {
        self.exposed_ports
            .iter()
            .flat_map(BTreeMap::keys)
            .filter_map(|port| port.trim_end_matches("/tcp").parse().ok())
            .collect()
    }

    /// The words of `HEALTHCHECK`, which begin with `CMD`, `CMD-SHELL` or `NONE`.
    pub fn health_test(&self) -> Vec<String> {
        self.healthcheck.iter().flat_map(|check| check.test.clone()).flatten().collect()
    }
}

/// An image whose files stay in the cache while this value or a clone exists.
#[derive(Clone)]
pub struct Image {
    /// The digest of the configuration.
    pub digest: String,
    /// The defaults of its containers.
    pub config: Config,
    pub(crate) root: PathBuf,
    pub(crate) attributes: Arc<AttributeTable>,
    /// Whether the files are those of [`Image::commit`], and so include the bound ones.
    pub(crate) is_committed: bool,
    _lock: Arc<File>,
}

impl Image {
    pub(crate) fn open(folder: &Path, digest: String, config: Config, _lock: Arc<File>) -> io::Result<Image> {
        let attributes = Arc::new(serde_json::from_slice(&fs::read(folder.join(ATTRIBUTES))?)?);
        Ok(Image { digest, config, root: folder.join(ROOT), attributes, is_committed: false, _lock })
    }

    /// Stores the files of a container in a new folder.
    pub fn commit(overlay: &Overlay, folder: &Path) -> io::Result<()> {
        crate::files::create_private_folders(folder)?;
        fs::write(folder.join(ATTRIBUTES), serde_json::to_vec(&overlay.commit(&folder.join(ROOT))?)?)
    }

    /// This image with the files that [`Image::commit`] has stored.
    pub fn with_commit(self, folder: &Path) -> io::Result<Image> {
        Ok(Image { is_committed: true, ..Image::open(folder, self.digest, self.config, self._lock)? })
    }

    /// The real path of one of the image's regular files.
    fn find_file(&self, path: &Path) -> Option<PathBuf> {
        Some(self.root.join(follow(&self.root, path)?)).filter(|real| real.is_file())
    }

    /// The text of a file, which is empty if the image lacks the file.
    pub(crate) fn read(&self, path: &str) -> String {
        String::from_utf8_lossy(&self.find_file(path.as_ref()).and_then(|real| fs::read(real).ok()).unwrap_or_default())
            .into_owned()
    }

    /// Whether the image's PATH has a program.
    pub fn has_program(&self, name: &str) -> bool {
        let folders =
            self.config.variables().rfind(|(name, _)| *name == "PATH").map_or(DEFAULT_PATH, |(_, value)| value);
        folders.split(':').any(|folder| self.find_file(&Path::new(folder).join(name)).is_some())
    }
}

//! Defines the reasons why an image cannot be used. Each text ends with a line of help.

use std::io;
use std::path::PathBuf;

use crate::tool::TOOL_VARIABLE;

/// A reason why an image cannot be used.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs)]
pub enum ImageError {
    #[error("cannot read {}: {source}\nhelp: name an OCI layout or a file of `docker save`, relative to `dir`", path.display())]
    Unreadable { path: PathBuf, source: io::Error },
    #[error("{0}\nhelp: save or copy the image again")]
    Invalid(String),
    #[error("{problem}; it has: {}\nhelp: write PATH:NAME with one of these", names.join(", "))]
    NotChosen { problem: String, names: Vec<String> },
    #[error("it is for {found}, and this machine is {wanted}\nhelp: build or pull it with `--platform {wanted}`")]
    Platform { found: String, wanted: String },
    #[error("{0}\nhelp: leave large data out of the image, and bind it with `volumes`")]
    TooLarge(String),
    #[error("its digest is {found}, not {wanted}\nhelp: get that version of the image, or remove `digest`")]
    OtherDigest { found: String, wanted: String },
    #[error("it is not in the cache\nhelp: `odradek images` lists the cached images")]
    NotCached,
    #[error(
        "a tag needs docker, podman or skopeo\nhelp: install one, and name it in {TOOL_VARIABLE} if that is set; or begin a path with `./`"
    )]
    NoTool,
    #[error("`{command}` failed: {output}\nhelp: {help}")]
    Tool { command: String, output: String, help: String },
    #[error("cannot use the cache of images: {0}\nhelp: set XDG_CACHE_HOME to a writable folder with free space")]
    Cache(#[from] io::Error),
}

pub fn invalid<T>(problem: impl Into<String>) -> Result<T, ImageError> {
    Err(ImageError::Invalid(problem.into()))
}

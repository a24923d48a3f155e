//! Gets the image of a tag from the user's own tool, which has the local images and the logins.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::digest::digest_of;
use crate::error::ImageError;

/// The variable that names the tool.
pub const TOOL_VARIABLE: &str = "ODRADEK_IMAGE_TOOL";

/// A program that resolves tags.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Tool {
    /// Has the images that were built or pulled.
    Docker,
    /// The same.
    Podman,
    /// Downloads an image from its registry.
    Skopeo,
}

impl Tool {
    /// The tool that `ODRADEK_IMAGE_TOOL` names, or else the first that is installed.
    pub fn find() -> Option<Tool> {
        let chosen = std::env::var(TOOL_VARIABLE).unwrap_or_default();
        let is_installed = |tool: &Tool| which::which(tool.name()).is_ok();
        [Tool::Docker, Tool::Podman, Tool::Skopeo]
            .into_iter()
            .filter(|tool| ["", tool.name()].contains(&&*chosen))
            .find(is_installed)
    }

    /// The name of the program.
    pub fn name(self) -> &'static str {
        ["docker", "podman", "skopeo"][self as usize]
    }

    /// Returns a text that changes when the tag names another image.
    pub(crate) fn identify(self, tag: &str) -> Result<String, ImageError> {
        let output = match self {
            // The suffix keeps a cached copy that skopeo has converted to an OCI layout from being taken for the image.
            Tool::Skopeo => [self.run(tag, &["inspect", "--raw", &registry_reference(tag)])?, b"dir".into()].concat(),
            _ => self.run(tag, &["image", "inspect", "--format={{.Id}}", "--", tag])?,
        };
        Ok(digest_of(&output))
    }

    /// Writes the image to a new archive or folder.
    pub(crate) fn save(self, tag: &str, to: &Path) -> Result<(), ImageError> {
        match self {
            // `oci:` would convert Docker's format, which drops HEALTHCHECK and changes the digest.
            Tool::Skopeo => {
                self.run(tag, &["copy", "--quiet", &registry_reference(tag), &format!("dir:{}", to.display())])
            }
            _ => self.run(tag, &["save", &format!("--output={}", to.display()), "--", &with_version(tag)]),
        }
        .map(drop)
    }

    fn run(self, tag: &str, arguments: &[&str]) -> Result<Vec<u8>, ImageError> {
        let output = match Command::new(self.name()).args(arguments).stdin(Stdio::null()).output() {
            Ok(output) if output.status.success() => return Ok(output.stdout),
            Ok(output) => String::from_utf8_lossy(&output.stderr)
                .trim()
                .lines()
                .last()
                .unwrap_or("it printed no error")
                .to_owned(),
            Err(error) => error.to_string(),
        };
        let help = match self {
            Tool::Skopeo => "push the image to its registry, or run `skopeo login`".to_owned(),
            _ => format!("build the image, or run `{} pull {tag}`; {TOOL_VARIABLE} selects another tool", self.name()),
        };
        Err(ImageError::Tool { command: format!("{} {}", self.name(), arguments.join(" ")), output, help })
    }
}

/// A name without its tag. The port of a registry is none.
fn repository(name: &str) -> &str {
    name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).map_or(name, |(repository, _)| repository)
}

/// `docker save` takes a name without a tag for all its tags.
fn with_version(name: &str) -> String {
    if repository(name) == name { format!("{name}:latest") } else { name.to_owned() }
}

/// skopeo refuses a name with both a tag and a digest.
fn registry_reference(name: &str) -> String {
    name.split_once('@')
        .map_or_else(|| format!("docker://{name}"), |(name, digest)| format!("docker://{}@{digest}", repository(name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_tool_gets_a_name_of_exactly_one_image() {
        assert_eq!(["a", "host:5000/a", "a:1"].map(with_version), ["a:latest", "host:5000/a:latest", "a:1"]);
        assert_eq!(registry_reference("host:5000/a:1@sha256:ff"), "docker://host:5000/a@sha256:ff");
    }
}

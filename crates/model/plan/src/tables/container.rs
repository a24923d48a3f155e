//! Models the keys of a program or a server that runs from a container image.

use crate::keys::{Section, declare_keys};

/// The standard signals of Linux, from number 1 on.
const SIGNALS: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG \
                       XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";
/// `SIGRTMIN` as Docker reads it, and the highest signal.
const REAL_TIME_SIGNALS: [i32; 2] = [34, 64];

declare_keys! {
    /// The image of a [`Program`](crate::Program), and the settings that replace the image's own.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Container {}

    /// The keys of a program or a server with `image`.
    pub mod keys {
        /// The container image: a tag, or the path of an OCI layout or of a file of `docker save`, relative to `dir`.
        /// `command` then replaces the image's `CMD`.
        IMAGE("image", example = r#""shop:1.4""#): String => image;
        /// The digest that the image's configuration must have. The plan of a run records it.
        DIGEST("digest", example = r#""sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08""#):
            Option<String> = None => digest;
        /// Replaces the image's `ENTRYPOINT`, and removes its `CMD`.
        ENTRYPOINT("entrypoint", example = r#"["/bin/sh", "-c"]"#): Option<Vec<String>> = None => entrypoint;
        /// Replaces the image's `USER`.
        RUN_AS("run_as", example = r#""1000:1000""#): Option<String> = None => run_as;
        /// Replaces the image's `WORKDIR`.
        WORKDIR("workdir", example = r#""/app""#): Option<String> = None => workdir;
        /// Replaces the image's `STOPSIGNAL`.
        STOP_SIGNAL("stop_signal", example = r#""SIGINT""#): Option<String> = None => stop_signal;
        /// Whether the program is the child of an init process, as with `docker run --init`. By default it is process
        /// 1.
        INIT_PROCESS("init_process", example = "true"): bool = false => init_process;
        /// Whether each start gets a new container, as in Kubernetes, so that only volumes keep their changes. By
        /// default all files stay, as with `docker restart`.
        RECREATE("recreate", example = "true"): bool = false => recreate;
    }
}

impl Default for Container {
    fn default() -> Container {
        Container::blank()
    }
}

/// The meaning of [`Container::image`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ImageName<'a> {
    /// A layout or an archive, and the name of an image in it.
    Path(&'a str, Option<&'a str>),
    /// An image in the cache.
    Digest(&'a str),
    /// A name for docker, podman or skopeo.
    Tag(&'a str),
}

impl<'a> ImageName<'a> {
    /// Tells the forms apart without looking at any file.
    pub fn parse(text: &'a str) -> ImageName<'a> {
        let (path, name) = text.split_once(':').map_or((text, None), |(path, name)| (path, Some(name)));
        let is_archive =
            [".tar", ".tar.gz", ".tgz", ".tar.zst"].iter().any(|end| path.to_ascii_lowercase().ends_with(end));
        match path {
            "sha256" => ImageName::Digest(text),
            _ if is_archive || path.starts_with(['.', '/']) => ImageName::Path(path, name),
            _ => ImageName::Tag(text),
        }
    }
}

/// The 64 digits of a digest. `None` for any other text.
pub fn digest_hex(digest: &str) -> Option<&str> {
    digest
        .strip_prefix("sha256:")
        .filter(|hex| hex.len() == 64 && hex.bytes().all(|it| matches!(it, b'0'..=b'9' | b'a'..=b'f')))
}

/// Reads a signal such as `SIGQUIT`, `QUIT`, `3` or `SIGRTMIN+3`.
pub fn signal_number(text: &str) -> Option<i32> {
    let upper = text.to_ascii_uppercase();
    let name = upper.strip_prefix("SIG").unwrap_or(&upper);
    let standard = SIGNALS.split(' ').zip(1..).find(|(known, _)| *known == name).map(|(_, number)| number);
    let real_time =
        || name.strip_prefix("RTMIN+")?.parse::<u8>().ok().map(|offset| REAL_TIME_SIGNALS[0] + i32::from(offset));
    standard.or_else(real_time).or(text.parse().ok()).filter(|number| (1..=REAL_TIME_SIGNALS[1]).contains(number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_begins_with_a_dot_or_a_slash_or_ends_as_an_archive() {
        let expected =
            [ImageName::Path("./oci", Some("a:1")), ImageName::Path("out/A.TAR", None), ImageName::Tag("host:5000/a")];
        assert_eq!(["./oci:a:1", "out/A.TAR", "host:5000/a"].map(ImageName::parse), expected);
    }

    #[test]
    fn a_signal_is_a_name_or_a_number() {
        let numbers = ["SIGQUIT", "winch", "15", "SIGRTMIN+3", "0", "SIGX"].map(signal_number);
        assert_eq!(numbers, [Some(3), Some(28), Some(15), Some(37), None, None]);
    }
}

//! Finds the version of Spring Boot in the build file of an application.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;

use crate::reader::Reader;
use crate::{FileSummary, Location};

/// The number of folders that are searched, from that of the configuration upwards.
const MAX_FOLDERS: usize = 7;
const BUILD_FILES: [&str; 3] = ["pom.xml", "build.gradle", "build.gradle.kts"];

/// The major and the minor number.
pub(super) type Version = (u32, u32);

/// The version in the nearest build file that has one. That file is listed among those that were read.
pub(super) fn find(configuration: &Location, reader: &mut Reader<'_>) -> Option<Version> {
    let folders = std::iter::successors(above(Path::new(&*configuration.file)), |folder| above(folder));
    let mut paths = folders.take(MAX_FOLDERS).flat_map(|folder| BUILD_FILES.map(|name| folder.join(name)));
    let (path, version) = paths.find_map(|path| {
        let text = reader.files.read(&path).ok()??;
        let version = if path.ends_with("pom.xml") { of_maven(&text) } else { of_gradle(&text) };
        Some((path.display().to_string(), version?))
    })?;
    if reader.summaries.iter().all(|summary| summary.path != path) {
        reader.summaries.push(FileSummary { path, format: "build file, for the version of Spring Boot" });
    }
    Some(version)
}

/// The folder above a path. A relative path continues beyond the current folder.
fn above(path: &Path) -> Option<PathBuf> {
    match path.file_name() {
        None if path.is_relative() => Some(path.join("..")),
        _ => path.parent().map(Path::to_owned),
    }
}

fn of_maven(text: &str) -> Option<Version> {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r"spring-boot-(?:starter-parent|dependencies|maven-plugin)\s*</artifactId>\s*<version>([^<]+)<";
        Regex::new(pattern).expect("the pattern is valid")
    });
    let code: String = text.split("-->").filter_map(|part| part.split("<!--").next()).collect();
    let version = PATTERN.captures(&code)?.get(1)?.as_str().trim();
    match version.strip_prefix("${").and_then(|it| it.strip_suffix('}')) {
        Some(property) => parse(code.split_once(&format!("<{property}>"))?.1.split('<').next()?.trim()),
        None => parse(version),
    }
}

fn of_gradle(text: &str) -> Option<Version> {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r"(?:org\.springframework\.boot\W+version|spring-boot-(?:gradle-plugin|dependencies)|springBootVersion)\W+(\d+\.\d+)";
        Regex::new(pattern).expect("the pattern is valid")
    });
    let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    code.filter(|line| line.contains("spring")).find_map(|line| parse(PATTERN.captures(line)?.get(1)?.as_str()))
}

fn parse(version: &str) -> Option<Version> {
    let mut numbers = version.split('.').map(|number| number.parse().ok());
    Some((numbers.next()??, numbers.next()??))
}

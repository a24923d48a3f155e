//! Recognises the environment of a file from its path, such as `prod/kafka.yaml` or `values-dev.yaml`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The usual names of environments. The names in one string are the same environment.
const NAMES: [&str; 13] = [
    "dev develop development",
    "test testing tst",
    "stage staging stg",
    "prod production prd",
    "preprod preproduction",
    "nonprod",
    "qa",
    "uat",
    "sit",
    "local",
    "sandbox",
    "perf",
    "acceptance",
];
/// Each subfolder of a folder with such a name is an environment, apart from [`SHARED`] ones.
const PARENTS: [&str; 5] = ["overlays", "environments", "envs", "env", "stages"];
const SHARED: [&str; 8] = ["base", "common", "shared", "components", "modules", "global", "default", "all"];

/// The mention of an environment in a path.
pub(crate) struct Mention {
    /// The name as it is written.
    pub name: String,
    /// The path without that name, if the name is a part of the file's own name and not of a folder's.
    pub rest: Option<PathBuf>,
}

/// The name by which two spellings of an environment are compared.
pub(crate) fn canonical(name: &str) -> String {
    let name = name.to_ascii_lowercase();
    let usual = NAMES.iter().find(|names| names.split(' ').any(|it| it == name));
    usual.and_then(|names| names.split(' ').next()).map_or(name, str::to_owned)
}

/// The folders of these files that only look like environments, such as `dev-tools` among the folders of other teams.
///
/// Such a name has further words, most folders beside it have no environment in their names, and no two of them
/// differ only in the environment.
pub(crate) fn lookalikes<'a>(files: impl Iterator<Item = &'a Path>) -> BTreeSet<PathBuf> {
    let mut children: BTreeMap<&Path, BTreeSet<&str>> = BTreeMap::new();
    for folder in files.flat_map(|file| file.ancestors().skip(1)) {
        if let Some((parent, name)) = folder.parent().zip(folder.file_name().and_then(|name| name.to_str())) {
            children.entry(parent).or_default().extend((!SHARED.contains(&name)).then_some(name));
        }
    }
    let mut lookalikes = BTreeSet::new();
    for (parent, names) in children {
        let rests: Vec<(&str, String)> = names.iter().filter_map(|name| Some((*name, split(name)?.1))).collect();
        let has_variants = BTreeSet::from_iter(rests.iter().map(|(_, rest)| rest)).len() < rests.len();
        if !has_variants && 2 * rests.len() < names.len() {
            lookalikes.extend(rests.iter().filter(|(_, rest)| !rest.is_empty()).map(|(name, _)| parent.join(name)));
        }
    }
    lookalikes
}

/// The outermost mention below `root`, which is the folder that has all files, apart from the [`lookalikes`].
pub(crate) fn find(path: &Path, root: &Path, lookalikes: &BTreeSet<PathBuf>) -> Option<Mention> {
    let mut parent = root.file_name().unwrap_or_default().to_str()?;
    let mut current = root.to_owned();
    for folder in path.parent()?.strip_prefix(root).ok()? {
        current.push(folder);
        let folder = folder.to_str()?;
        // The tests of a program are no environment.
        if parent == "src" && folder == "test" {
            return None;
        }
        let is_listed = PARENTS.contains(&parent) && !SHARED.contains(&folder.trim_start_matches('_'));
        let word = || split(folder).filter(|_| !lookalikes.contains(&current)).map(|(name, _)| name);
        if let Some(name) = if is_listed { Some(folder.to_owned()) } else { word() } {
            return Some(Mention { name, rest: None });
        }
        parent = folder;
    }
    let (name, rest) = split(path.file_name()?.to_str()?)?;
    Some(Mention { name, rest: Some(path.with_file_name(rest)) })
}

/// Splits a name into the environment, which may have a number, and the other words.
fn split(name: &str) -> Option<(String, String)> {
    let name = name.replace("pre-prod", "preprod").replace("non-prod", "nonprod");
    let mut words: Vec<&str> = name.split(['-', '_', '.']).collect();
    let is_environment = |word: &&str| {
        let word = word.trim_end_matches(|c: char| c.is_ascii_digit());
        NAMES.iter().flat_map(|names| names.split(' ')).any(|it| it.eq_ignore_ascii_case(word))
    };
    let environment = words.remove(words.iter().position(is_environment)?);
    Some((environment.to_owned(), words.join("-")))
}

//! Installs a release into the user's folder of releases, with the user's own Maven or conda.

mod conda;
mod maven;
mod tool;

use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};

use plan::System;

pub(crate) use self::maven::Artifact;
use crate::kafka::version::parse_version;
use crate::{location, product};

/// The releases of one kind of broker.
pub struct Distribution {
    /// The beginnings of paths. A folder with a release has at least one such file.
    pub(crate) key_files: &'static [&'static str],
    /// The major and minor number of the oldest release that can run.
    pub(crate) oldest: (u32, u32),
    /// A version that messages give as an example.
    pub(crate) example: &'static str,
    /// The package of a version.
    pub(crate) package: fn(&str) -> Package,
    /// The arguments of `odradek run` for a built-in scenario that a version can run.
    pub(crate) first_run: fn(&str) -> &'static str,
}

/// The source of a release.
pub(crate) enum Package {
    /// These artifacts with their dependencies.
    Maven(Vec<Artifact>),
    /// The package of conda-forge with this name.
    Conda(&'static str),
}

/// A release in the user's folder of releases.
pub struct Installed {
    /// The release's folder.
    pub folder: PathBuf,
    /// Whether the release was there before.
    pub was_present: bool,
    /// The arguments of `odradek run` for a built-in scenario that the release can run.
    pub first_run: &'static str,
}

/// Installs a version, unless it is there. `on_download` gets the name of the tool before that starts.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn install(system: System, version: &str, on_download: &dyn Fn(&str)) -> Result<Installed, String> {
    let distribution = product::of(system).distribution();
    check_version(system, version)?;
    let folder = location::of_version(system, version)?;
    let download = |work: &Path| match (distribution.package)(version) {
        Package::Maven(artifacts) => maven::download(&artifacts, work, &folder, on_download),
        Package::Conda(name) => conda::create(&format!("{name}=={version}"), work, &folder, on_download),
    };
    let was_present = fill(system, &folder, &download)?;
    Ok(Installed { folder, was_present, first_run: (distribution.first_run)(version) })
}

/// Checks that a text is a full version that can run.
pub(crate) fn check_version(system: System, version: &str) -> Result<(), String> {
    let Distribution { oldest: oldest @ (major, minor), example, .. } = product::of(system).distribution();
    let is_number = |part: &str| part.parse::<u16>().is_ok_and(|number| number.to_string() == part);
    if version.split('.').count() != 3 || !version.split('.').all(is_number) {
        return Err(format!("invalid version `{version}`\nhelp: write three numbers, such as {example}"));
    }
    let product = system.title();
    match parse_version(version) < *oldest {
        true => Err(format!("{product} {version} is too old\nhelp: Odradek needs {product} {major}.{minor} or later")),
        false => Ok(()),
    }
}

/// Calls `download` with an empty work folder, unless `folder` has a release. Returns whether it had one.
fn fill(system: System, folder: &Path, download: &dyn Fn(&Path) -> Result<(), String>) -> Result<bool, String> {
    let work = location::work_folder(folder);
    if location::has_release(system, folder) && !work.exists() {
        return Ok(true);
    }
    let root = folder.parent().expect("a version's folder is inside that of the releases");
    let failed = |error: std::io::Error| {
        format!("cannot write in {}: {error}\nhelp: set ODRADEK_ORIGINALS to a writable folder", root.display())
    };
    fs::create_dir_all(root).map_err(failed)?;
    let lock = OpenOptions::new().create(true).append(true).open(root.join(".lock")).map_err(failed)?;
    lock.lock().map_err(failed)?;
    let clean_up = || {
        conda::remove_unfinished(&work, folder)?;
        if work.exists() { fs::remove_dir_all(&work) } else { Ok(()) }
    };
    // With the lock held, a work folder is that of an installation that was interrupted. A release beside it may lack
    // files, or may be one that the user has put there since.
    if conda::is_unfinished(&work, folder) && location::has_release(system, folder) {
        let (folder, work) = (folder.display(), work.display());
        let help = format!("remove {folder} to install it again, or {work} if the release is your own");
        return Err(format!("the installation of {folder} was interrupted\nhelp: {help}"));
    }
    clean_up().map_err(failed)?;
    if location::has_release(system, folder) {
        return Ok(true);
    }
    if folder.symlink_metadata().is_ok() {
        let (folder, product) = (folder.display(), system.title());
        return Err(format!("{folder} exists, but has no release of {product}\nhelp: move or remove it"));
    }
    fs::create_dir(&work).map_err(failed)?;
    let result = download(&work);
    clean_up().map_err(failed)?;
    result.map(|()| false)
}

#[cfg(test)]
mod tests {
    use super::*;

    const JAR: &str = "kafka_2.13-4.3.2.jar";

    fn names(folder: &Path) -> Vec<String> {
        let names = fs::read_dir(folder).unwrap().map(|it| it.unwrap().file_name().into_string().unwrap());
        names.collect::<sorted::Set<_>>().into_iter().collect()
    }

    #[test]
    fn a_version_must_be_three_plain_numbers_and_recent_enough() {
        assert_eq!(check_version(System::Kafka, "2.8.0"), Ok(()));
        for version in ["", "4.3", "4.3.2.1", "04.3.2", "+4.3.2", "4.3.x", "../4.3", "4.3.2</version>", "4.3.99999"] {
            assert!(check_version(System::Kafka, version).unwrap_err().starts_with("invalid version"), "{version}");
        }
        assert!(check_version(System::Kafka, "2.7.2").unwrap_err().ends_with("needs Kafka 2.8 or later"));
    }

    #[test]
    fn a_failed_or_interrupted_download_leaves_nothing_and_a_complete_one_is_not_repeated() {
        let root = tempfile::tempdir().unwrap();
        let folder = root.path().join("kafka-4.3.2");
        let fails = |work: &Path| fs::write(work.join(JAR), "").map_or(Ok(()), |()| Err("offline".to_owned()));
        assert_eq!(fill(System::Kafka, &folder, &fails), Err("offline".into()));
        assert_eq!(names(root.path()), [".lock"]);

        fs::create_dir_all(location::work_folder(&folder).join("jars")).unwrap();
        let succeeds = |work: &Path| {
            assert!(names(work).is_empty());
            fs::create_dir(&folder).and_then(|()| fs::write(folder.join(JAR), "")).map_err(|it| it.to_string())
        };
        assert_eq!(fill(System::Kafka, &folder, &succeeds), Ok(false));
        assert_eq!(fill(System::Kafka, &folder, &fails), Ok(true));
        assert_eq!(names(root.path()), [".lock", "kafka-4.3.2"]);
    }

    #[test]
    fn a_folder_with_other_files_is_refused_and_kept() {
        let root = tempfile::tempdir().unwrap();
        let folder = root.path().join("rabbitmq-4.2.5");
        fs::create_dir_all(folder.join("conda-meta")).unwrap();
        let error = fill(System::RabbitMq, &folder, &|_| unreachable!()).unwrap_err();
        assert!(error.contains("exists, but has no release of RabbitMQ"), "{error}");
        assert_eq!(names(&folder), ["conda-meta"]);
    }
}

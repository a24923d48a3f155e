//! Finds the folder of a release that a plan names by its path or by its version.

use std::path::{Path, PathBuf};

use plan::{Plan, System};
pub use scenario::is_version;

use crate::{install, product};

/// The folder that has the releases of `odradek install`.
///
/// # Errors
/// If the user has no folder for data.
pub fn root() -> Result<PathBuf, String> {
    let help = "help: set ODRADEK_ORIGINALS to an absolute path";
    let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    if let Some(given) = variable("ODRADEK_ORIGINALS") {
        let relative = format!("ODRADEK_ORIGINALS is the relative path {}\n{help}", given.display());
        return if given.is_absolute() { Ok(given) } else { Err(relative) };
    }
    let absolute = |name| variable(name).filter(|path| path.is_absolute());
    let data = absolute("XDG_DATA_HOME").or_else(|| Some(absolute("HOME")?.join(".local/share")));
    Ok(data.ok_or(format!("there is no folder for releases\n{help}"))?.join("odradek/originals"))
}

/// The folder into which `odradek install` puts a version.
///
/// # Errors
/// If the user has no folder for data.
pub fn of_version(system: System, version: &str) -> Result<PathBuf, String> {
    Ok(root()?.join(format!("{system}-{version}")))
}

/// The hidden folder beside a release's that exists until its installation has ended.
pub(crate) fn work_folder(folder: &Path) -> PathBuf {
    folder.with_file_name(format!(".{}.installing", folder.file_name().unwrap_or_default().display()))
}

/// Whether a folder has a release of this kind of broker.
pub(crate) fn has_release(system: System, folder: &Path) -> bool {
    key_files(system, folder).next().is_some()
}

fn key_files(system: System, folder: &Path) -> impl Iterator<Item = PathBuf> {
    product::of(system).distribution().key_files.iter().flat_map(move |key_file| {
        let (inner, beginning) = key_file.rsplit_once('/').unwrap_or(("", key_file));
        let inner = folder.join(inner);
        names_in(&inner).filter(move |name| name.starts_with(beginning)).map(move |name| inner.join(name))
    })
}

/// The files that change when a release of the plan is replaced, or one of its plugins.
pub fn identifying_files(plan: &Plan) -> Vec<PathBuf> {
    let folders = plan.original_releases().filter_map(|release| find(plan.system(), release).ok());
    let of_releases = folders.flat_map(|folder| key_files(plan.system(), &folder).collect::<Vec<_>>());
    let with_content =
        |path: &Path| names_in(path).map(|name| path.join(name)).chain([path.into()]).collect::<Vec<_>>();
    let plugins = plan.original.plugins.iter().map(Path::new).filter(|path| path.is_absolute());
    of_releases.chain(plugins.flat_map(with_content)).filter(|path| path.is_file()).collect()
}

fn names_in(folder: &Path) -> impl Iterator<Item = String> + use<> {
    std::fs::read_dir(folder).into_iter().flatten().filter_map(|entry| entry.ok()?.file_name().into_string().ok())
}

/// The versions that are installed completely, oldest first.
pub fn installed(system: System) -> Vec<String> {
    let Ok(root) = root() else { return Vec::new() };
    let version_of = |name: String| {
        let version = name.strip_prefix(system.name())?.strip_prefix('-').filter(|it| is_version(it))?;
        let (folder, numbers) = (root.join(&name), version.split('.').map(|it| it.parse().unwrap_or(u64::MAX)));
        (has_release(system, &folder) && !work_folder(&folder).exists()).then(|| (numbers.collect(), version.into()))
    };
    names_in(&root).filter_map(version_of).collect::<sorted::Map<Vec<u64>, String>>().into_values().collect()
}

/// The kinds of broker of which this folder or installed version is a release.
pub fn systems_of(release: &str) -> Vec<System> {
    let fits = |system: &System| match is_version(release) {
        true => installed(*system).iter().any(|version| version == release),
        false => has_release(*system, Path::new(release)),
    };
    System::ALL.iter().copied().filter(fits).collect()
}

/// The canonical path of a release's folder.
///
/// # Errors
/// If the folder does not exist, or has another kind of broker.
pub fn find(system: System, release: &str) -> Result<PathBuf, String> {
    let (product, systems) = (system.title(), systems_of(release));
    let other = systems.first().filter(|_| !systems.contains(&system)).map(|other| other.title());
    let path = match is_version(release) {
        true => of_version(system, release)?,
        false => release.into(),
    };
    if is_version(release) && !systems.contains(&system) {
        let help = match (install::check_version(system, release), installed(system).join(", ")) {
            _ if other.is_some() => {
                format!("the scenario is for {product}; `odradek install` lists the installed releases")
            }
            (Ok(()), versions) if versions.is_empty() => format!("run `odradek install {system} {release}`"),
            (Ok(()), versions) => format!("run `odradek install {system} {release}`, or use one of: {versions}"),
            (Err(error), _) => return Err(error),
        };
        let other = other.map(|other| format!(" ({other} {release} is)")).unwrap_or_default();
        return Err(format!("{product} {release} is not installed{other}\nhelp: {help}"));
    }
    let help =
        format!("name the folder of a release of {product}, or a version from `odradek install {system} VERSION`");
    match (path.canonicalize(), other) {
        (Ok(folder), None) => Ok(folder),
        (Ok(_), Some(other)) => Err(format!("{release} has {other}, but the scenario is for {product}\nhelp: {help}")),
        (Err(error), _) => Err(format!("cannot read the original {release}: {error}\nhelp: {help}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_with_another_kind_of_broker_is_refused_by_name() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(folder.path().join("lib/activemq-broker-6.3.3.jar")).unwrap();
        let release = folder.path().to_str().unwrap();
        assert_eq!(systems_of(release), [System::ActiveMq]);
        assert_eq!(find(System::ActiveMq, release), Ok(folder.path().canonicalize().unwrap()));
        assert!(find(System::Kafka, release).unwrap_err().contains("has ActiveMQ, but the scenario is for Kafka"));
    }
}

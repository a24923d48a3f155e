//! Translates the mounts of a service into the `volumes` of its program, which hide this machine's files at their targets.

use std::collections::BTreeMap;
use std::path::Path;

use super::Inspected;
use super::roles::Kind;
use crate::Message;
use crate::formats::compose::mounts::Source;
use crate::paths::join;

/// The folders of installed packages. A volume there begins with the image's packages, for which the project's stand.
const PACKAGE_FOLDERS: [&str; 4] = ["node_modules", ".venv", "venv", "vendor"];
/// The folders that the simulation provides.
const SIMULATED: [&str; 3] = ["/dev", "/proc", "/sys"];

/// Returns each volume as `TARGET` or `SOURCE:TARGET`, from the outermost.
pub(super) fn read(inspected: &Inspected<'_>, all: &[Inspected<'_>], warnings: &mut Vec<Message>) -> Vec<String> {
    let Inspected { service, files, .. } = inspected;
    let (name, dir, workdir) = (&service.name, files.dir(), files.workdir.as_path());
    let mut volumes: BTreeMap<&Path, Option<String>> = BTreeMap::new();
    warnings.extend(service.mounts.unknown.iter().cloned());
    for (target, mount) in &service.mounts.by_target {
        let mut warn = |text: String, help: &str| warnings.push(Message::new(mount.location.clone(), text).help(help));
        let shown = target.display().to_string();
        let found = files.locate(&shown);
        let in_workdir = target.strip_prefix(workdir).ok().filter(|_| workdir != "/");
        if in_workdir.is_some() || workdir.starts_with(target) && workdir != "/" {
            volumes.insert(workdir, Some(".".to_owned()));
        }
        match &mount.source {
            _ if target == workdir && workdir != "/" || target == "/dev/shm" => {}
            _ if is_unusable(target) || found.iter().any(|path| path.contains(':')) => {
                warn(format!("the mount at {shown} of `{name}` is not applied"), "let the service use another path");
            }
            Source::Bind(source) if source == target || in_workdir.is_some_and(|rest| join(&dir, rest) == *source) => {}
            Source::Bind(_) => {
                if found.is_none() {
                    let text = format!("the source of {shown} is not found, so `{name}` has an empty folder there");
                    warn(text, "write SOURCE:TARGET in its `volumes`");
                }
                volumes.insert(target, found);
            }
            _ if in_workdir.is_some() && PACKAGE_FOLDERS.iter().any(|folder| target.ends_with(folder)) => {
                warn(
                    format!("`{name}` has the project's own folder in place of the volume at {shown}"),
                    "install its packages there",
                );
            }
            _ => {
                if let Some(found) = found {
                    let text = format!("the volume at {shown} of `{name}` begins empty, without the files of {found}");
                    warn(text, &format!("if the service needs them, write \"{found}:{shown}\" in its `volumes`"));
                }
                volumes.insert(target, None);
            }
        }
        if let Source::Named(volume) = &mount.source
            && count_users(&mount.source, all) > 1
        {
            let text = format!("each node of `{name}` has its own copy of the volume `{volume}`");
            warn(
                text,
                &format!("to exchange files, write \"FOLDER:{shown}\" in `volumes`, and FOLDER in `shared_folders`"),
            );
        }
    }
    let write = |(target, source): (&Path, Option<String>)| {
        format!("{}{}", source.map(|source| source + ":").unwrap_or_default(), target.display())
    };
    volumes.into_iter().map(write).collect()
}

/// Returns the volumes of a service that runs from its image. Their sources start at the current folder.
pub(super) fn of_container(
    Inspected { service, files, .. }: &Inspected<'_>,
    all: &[Inspected<'_>],
    warnings: &mut Vec<Message>,
) -> Vec<String> {
    let (name, mut volumes) = (&service.name, Vec::new());
    warnings.extend(service.mounts.unknown.iter().cloned());
    for (target, mount) in service.mounts.by_target.iter().filter(|(target, _)| *target != "/dev/shm") {
        let mut warn = |text: String| warnings.push(Message::new(mount.location.clone(), text));
        let (shown, source) =
            (target.display(), if let Source::Bind(source) = &mount.source { Some(source) } else { None });
        if source
            .into_iter()
            .chain([target])
            .any(|path| is_unusable(path) || path.extension().is_some_and(|it| it == "sock"))
        {
            warn(format!("the mount at {shown} of `{name}` is not applied"));
            continue;
        }
        let found = source.filter(|source| files.machine.entry(source).is_some());
        volumes.push(
            found.map_or(shown.to_string(), |source| format!("{}:{shown}", Path::new(".").join(source).display())),
        );
        match &mount.source {
            Source::Bind(_) if found.is_none() => {
                warn(format!("the source of {shown} is not found, so `{name}` has a new volume there"))
            }
            Source::Memory => warn(format!("the tmpfs at {shown} of `{name}` is a volume, and so outlives a restart")),
            Source::Named(volume) if count_users(&mount.source, all) > 1 => {
                warn(format!("each node of `{name}` has its own copy of the volume `{volume}`"));
            }
            _ => {}
        }
    }
    volumes
}

/// Whether `volumes` cannot have a path.
fn is_unusable(path: &Path) -> bool {
    path.to_string_lossy().contains(':') || path == "/" || SIMULATED.iter().any(|folder| path.starts_with(folder))
}

/// The number of programs' containers that mount a source.
fn count_users(source: &Source, all: &[Inspected<'_>]) -> u64 {
    let services = all
        .iter()
        .filter(|other| matches!(other.kind, Kind::Program | Kind::NeedsImage(_) | Kind::OtherServer))
        .map(|other| other.service);
    let users = services.filter(|service| service.mounts.by_target.values().any(|mount| mount.source == *source));
    users.map(|service| service.replicas().map_or(1, |count| u64::from(count.value))).sum()
}

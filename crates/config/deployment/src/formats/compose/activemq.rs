//! Reads the services that run ActiveMQ Classic: their version, their storage, and the `activemq.xml` that they mount.

use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::editor::Editor;
use super::mounts::Source;
use super::service::Service;
use super::source::{self};
use super::volumes::{Backing, Volumes};
use crate::activemq::Part;
use crate::formats::activemq::installation::{self, Installation};
use crate::formats::activemq::{Configuration, FORMAT};
use crate::kafka::Storage;
use crate::paths::join;
use crate::reader::{Broker, Reader};
use crate::{EditKind, EditSite, Input, Message, Origin, Sourced};

const FILE_NAME: &str = "activemq.xml";

pub(super) fn is_broker(service: &Service) -> bool {
    installation::is_image(service.reference()) || mounted_file(service).is_some() && !service.is_named_as_client()
}

/// Reads the services that run ActiveMQ, and returns whether there are any. Beside another kind of broker they are
/// read only if `--cluster` chooses them.
pub(super) fn read<'a>(
    services: impl Iterator<Item = &'a Service>,
    has_other_broker: bool,
    editor: &Editor<'_>,
    reader: &mut Reader<'_>,
) -> Result<bool, Message> {
    let services: Vec<&Service> = services.filter(|service| is_broker(service)).collect();
    let is_own =
        |name: &str| Broker::named(name) == Some(Broker::ActiveMq) || services.iter().any(|it| it.name == name);
    if has_other_broker && !reader.options.cluster.as_deref().is_some_and(is_own) {
        let text = "this service runs ActiveMQ, and is left out beside another broker";
        let help = format!("assess it with --cluster {}", reader.cluster_value("activemq"));
        let remark = |it: &&Service| Message::new(it.location.clone(), text).help(&help);
        reader.skipped.extend(services.iter().map(remark));
        return Ok(false);
    }
    let mut parts = Vec::new();
    for service in services {
        parts.extend(read_service(service, editor, reader)?);
    }
    let has_brokers = !parts.is_empty();
    reader.activemq.extend(Part::join_standbys(parts, |standby| standby.name.origin.clone()));
    Ok(has_brokers)
}

fn read_service(service: &Service, editor: &Editor<'_>, reader: &mut Reader<'_>) -> Result<Option<Part>, Message> {
    let Service { name, location, .. } = service;
    let count = service.replicas()?.value;
    if count == 0 {
        return Ok(None);
    }
    let environment = |name: &str| variable(service, name);
    let known = Installation::of(service.reference(), &environment);
    let mut part = match configuration(service, known.as_ref(), reader)? {
        Some(input) => Configuration { input: &input, is_embedded: false, environment: &environment }.read(reader)?,
        None if service.attributes("build").next().is_some() => {
            let text = format!("the service `{name}` is not read, because a Dockerfile configures its ActiveMQ");
            reader.warnings.push(Message::new(location.clone(), text).help("name or mount its activemq.xml"));
            return Ok(None);
        }
        None => {
            if known.is_none() {
                let text = format!("the image of `{name}` is not known, and is assumed to have the stock {FILE_NAME}");
                reader.warnings.push(Message::new(location.clone(), text).help("mount the file that it uses"));
            }
            Part::stock(name, location)
        }
    };
    let origin = Origin::Line(location.clone());
    part.name = Sourced { value: name.clone(), origin: origin.clone(), site: None };
    part.brokers = Sourced { value: count, origin, site: None };
    part.version = service.image.as_ref().and_then(|it| installation::version(service.reference(), &it.location));
    if let Some(directory) = part.directory.clone() {
        let (storage, shared_store) = match known.as_ref().and_then(|it| Some((it, it.resolve(&directory)?))) {
            Some((known, directory)) => storage(service, known, &join(Path::new("/"), directory), editor, reader),
            None => guess_storage(service, reader),
        };
        if shared_store.is_none() {
            let text = "the replicas share no volume for their store, so one is simulated without a standby";
            part.no_standby.get_or_insert(Message::new(location.clone(), text));
        }
        (part.storage, part.shared_store) = (Some(storage), shared_store);
    }
    Ok(Some(part))
}

/// A system property in `ACTIVEMQ_OPTS`, or else a variable of the container.
fn variable(service: &Service, name: &str) -> Option<String> {
    let value = |name: &str| service.environment.get(name).map(|variable| variable.text.value.as_str());
    let options = value("ACTIVEMQ_OPTS").unwrap_or_default().split_whitespace();
    let mut properties = options.filter_map(|it| it.strip_prefix("-D")?.strip_prefix(name)?.strip_prefix('='));
    properties.next_back().or(value(name)).map(str::to_owned)
}

/// The path in the container at which a file with the usual name is mounted.
fn mounted_file(service: &Service) -> Option<&PathBuf> {
    service.mounts.by_target.keys().find(|target| target.ends_with(FILE_NAME))
}

/// The mounted file that the broker reads.
fn configuration(
    service: &Service,
    known: Option<&Installation<'_>>,
    reader: &mut Reader<'_>,
) -> Result<Option<Rc<Input>>, Message> {
    let mut words = [&service.entrypoint, &service.command].into_iter().flatten().flat_map(|line| &line.words);
    let argument = words.find_map(|word| word.split_once("xbean:")?.1.split([' ', '?']).next());
    let argument = argument.map(|it| it.trim_start_matches("file:"));
    let of_folder = || service.mounts.by_target.keys().find(|it| it.ends_with("conf")).map(|it| it.join(FILE_NAME));
    let path = match (argument, known) {
        (Some(argument), _) => Some(argument.into()),
        (None, Some(known)) => known.resolve(&format!("${{activemq.conf}}/{FILE_NAME}")),
        (None, None) => mounted_file(service).cloned().or_else(of_folder),
    };
    reader.warnings.extend(service.mounts.unknown.iter().cloned());
    let Some(path) = path else { return Ok(None) };
    if let Some((file, mount)) = service.mounts.host_file(&path.to_string_lossy()) {
        return source::require(&file, FORMAT.name, &mount.location, reader).map(Some);
    }
    if argument.is_some() || service.mounts.covering(&path).is_some() {
        let text = format!("the {FILE_NAME} of the service `{}` is in its image or in a volume", service.name);
        return Err(Message::new(service.location.clone(), text).help("mount the file, or name it instead of this one"));
    }
    let is_for_configuration = |target: &Path| target.ends_with(FILE_NAME) || target.ends_with("activemq/conf");
    for (target, mount) in service.mounts.by_target.iter().filter(|(target, _)| is_for_configuration(target)) {
        // A file that is listed does not become a cluster of its own.
        if let Source::Bind(source) = &mount.source {
            let file = if target.ends_with(FILE_NAME) { source.clone() } else { join(source, FILE_NAME) };
            source::load(&file, "unused activemq.xml", &mount.location, reader)?;
        }
        let text = format!("the broker does not read this mount, but the image's own `{FILE_NAME}`");
        reader.ineffective.push(
            Message::new(mount.location.clone(), text)
                .about(FILE_NAME)
                .help(format!("mount the file at {}", path.display())),
        );
    }
    Ok(None)
}

/// The storage of the store's directory, and its identity if it is on a volume.
fn storage(
    service: &Service,
    known: &Installation<'_>,
    directory: &Path,
    editor: &Editor<'_>,
    reader: &mut Reader<'_>,
) -> (Sourced<Storage>, Option<String>) {
    let volumes = Volumes { service, of_image: known.volumes, editor };
    let backing = volumes.backing(directory);
    let storage = volumes.storage(backing, format!("the image {}", known.name));
    if let (Backing::Volume, Some((target, mount))) = (backing.0, service.mounts.covering(directory)) {
        return (storage, identity(&mount.source, directory.strip_prefix(target).unwrap_or(directory)));
    }
    // A new volume belongs to root unless the image has its directory.
    let data = known.data_directory();
    let is_in_data = directory.starts_with(&data);
    let point = if is_in_data { &data } else { directory };
    let template = format!("mount a named volume at {}", point.display());
    for (target, mount) in &service.mounts.by_target {
        if is_for_data(target) && identity(&mount.source, target).is_some() {
            let text = format!("this volume does not keep the data, which is written to {}", directory.display());
            reader
                .ineffective
                .push(Message::new(mount.location.clone(), text).about(Message::UNUSED_VOLUME).help(&template));
        }
    }
    let operations = volumes.persist(directory, point, &[service]).filter(|_| is_in_data);
    let site = EditSite::new(service.location.clone(), EditKind::Instruction, template);
    (storage.with_site(Some(site.edited_by(operations.unwrap_or_default()))), None)
}

/// As [`storage`], if the store's directory is not known.
fn guess_storage(service: &Service, reader: &mut Reader<'_>) -> (Sourced<Storage>, Option<String>) {
    let mut mounts = service.mounts.by_target.iter().filter(|(target, _)| is_for_data(target));
    if let Some((mount, identity)) = mounts.find_map(|(_, it)| Some((it, identity(&it.source, Path::new(""))?))) {
        let text = "the directory of the store is not known, and is assumed to be on this volume";
        reader.warnings.push(Message::new(mount.location.clone(), text));
        return (Sourced::assumed(Storage::Persistent, "the service has a volume for data"), Some(identity));
    }
    let template = "mount a named volume at the directory of the store";
    let site = EditSite::new(service.location.clone(), EditKind::Instruction, template);
    (Sourced::assumed(Storage::Container, "the service has no volume for data").with_site(Some(site)), None)
}

fn is_for_data(target: &Path) -> bool {
    ["data", "kahadb", "data/activemq", "lib/activemq"].iter().any(|name| target.ends_with(name))
}

/// Names a directory of a mount that outlives the container, in the same way for all services.
fn identity(source: &Source, directory: &Path) -> Option<String> {
    match source {
        Source::Named(name) => Some(format!("{name}:{}", directory.display())),
        Source::Bind(folder) => Some(join(folder, directory).display().to_string()),
        Source::Anonymous | Source::Memory => None,
    }
}

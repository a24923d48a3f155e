//! Collects the settings of a service that runs Kafka: the image's defaults, a mounted file, variables and `--override`.

use super::commands::options;
use super::container::Container;
use super::service::Service;
use super::variables::UNKNOWN;
use super::{environment, source};
use crate::formats::images::{Image, SAMPLE, SINGLE_NODE, Vendor, defaults, matters};
use crate::formats::properties::lines;
use crate::kafka::Role;
use crate::kafka::quorum::{ROLES, ZOOKEEPER_CONNECT};
use crate::reader::Reader;
use crate::{EditKind, EditSite, Message, Origin, Settings, Sourced};

/// Reads a broker's or a controller's settings. Their site is missing if a new setting belongs in the environment.
pub(super) fn settings(container: &Container, image: &Image, reader: &mut Reader<'_>) -> Result<Settings, Message> {
    let service = &container.service;
    let mut settings = if container.bypasses_image_script() {
        of_command(container, reader)?
    } else {
        of_image(container, image, reader)?
    };
    for call in container.commands.calls("kafka-server-start") {
        for argument in options(call, "--override") {
            let Some((name, value)) = argument.text.split_once('=') else { continue };
            if value.contains(UNKNOWN) && matters(name) {
                let text = format!("the value of {name} is known only when the command runs");
                return Err(Message::new(argument.position.location, text)
                    .help("write the value, or pass its variable with --var"));
            }
            let operation = argument.position.replace_value("--override", &argument.text, "{name}={value}");
            let entry = Sourced::at(value.to_owned(), argument.position.location, "--override {name}={value}");
            settings.insert(name, entry.edited_by(operation));
        }
    }
    if container.bypasses_image_script() {
        let owner = "a command that calls kafka-server-start";
        report_ignored_environment(container, image, &settings, owner, reader);
    } else if image.vendor != Vendor::Unknown {
        reader.ineffective.extend(environment::misnamed(service, image, &settings));
    }
    Ok(settings)
}

/// The settings if the image's script starts Kafka.
fn of_image(container: &Container, image: &Image, reader: &mut Reader<'_>) -> Result<Settings, Message> {
    let mut mounted = None;
    for path in image.settings_files {
        mounted = mounted.or(mounted_file(container, path, reader)?.map(|settings| (path, settings)));
    }
    if mounted.is_none() {
        report_ignored_file(container, image, reader);
    }
    let mut settings = match mounted {
        // Bitnami's image leaves a file in its own volume as it is, and edits one in Kafka's folder.
        Some((path, settings)) if path.starts_with("/bitnami") => {
            report_ignored_environment(container, image, &settings, "a mounted server.properties", reader);
            return Ok(settings);
        }
        Some((_, settings)) => Settings { site: None, ..settings },
        None => defaults(image.defaults, &image.owner()),
    };
    if container.service.reference().kafka().is_none() {
        for entry in settings.entries.values_mut().filter(|entry| entry.origin.location().is_none()) {
            entry.origin = Origin::Assumed("the image takes the variables of Bitnami's".to_owned());
        }
    }
    environment::apply(&container.service, image, &mut settings)?;
    // Apache's image uses its own file only if it is given no setting at all.
    if image.vendor == Vendor::Apache && settings.entries.is_empty() {
        settings = defaults(&[SAMPLE, &SINGLE_NODE].concat(), &image.owner());
        let template = "configure the whole node through variables, since the first one switches the image's own file off, \
                        and write KAFKA_{NAME}: {value}";
        settings.site = Some(EditSite::new(container.service.location.clone(), EditKind::Instruction, template));
    }
    Ok(settings)
}

/// The settings of the file that the command passes to `kafka-server-start`.
fn of_command(container: &Container, reader: &mut Reader<'_>) -> Result<Settings, Message> {
    let call = container.commands.calls("kafka-server-start").next().unwrap_or_default();
    let location = call.first().map_or(&container.service.location, |tool| &tool.position.location).clone();
    let path = call.iter().skip(1).find(|it| !it.text.starts_with('-')).map_or("", |it| &it.text);
    if let Some(settings) = mounted_file(container, path, reader)? {
        return Ok(settings);
    }
    let is_edited = ["sed", "cat", "cp", "envsubst"].iter().any(|it| container.commands.calls(it).next().is_some());
    if is_edited || !["config/server.properties", "kraft/server.properties"].iter().any(|it| path.ends_with(it)) {
        let message = Message::new(location, "the file with which this command starts Kafka cannot be read");
        return Err(message.help("mount the file, or assess a copy of it from the running container"));
    }
    let uses_zookeeper = options(call, "--override").any(|it| it.text.starts_with("zookeeper.connect="));
    let mode: &[_] = if uses_zookeeper { &[("log.dirs", "/tmp/kafka-logs")] } else { &SINGLE_NODE };
    let operation =
        options(call, "--override").next().and_then(|it| it.position.insert_before("--override", "{name}={value}"));
    let site = EditSite::new(location, EditKind::Add, "--override {name}={value}").edited_by(operation);
    Ok(Settings { site: Some(site), ..defaults(&[SAMPLE, mode].concat(), "Kafka's sample server.properties") })
}

/// The settings of the properties file that is mounted at `path`, if there is one.
pub(super) fn mounted_file(
    container: &Container,
    path: &str,
    reader: &mut Reader<'_>,
) -> Result<Option<Settings>, Message> {
    let Some((path, mount)) = container.service.mounts.host_file(path) else { return Ok(None) };
    let file = match mount.is_file {
        true => Some(source::require(&path, source::PROPERTIES, &mount.location, reader)?),
        false => source::load(&path, source::PROPERTIES, &mount.location, reader)?,
    };
    let Some(file) = file else {
        if mount.is_parent {
            let text = format!("{} does not exist, so no settings are read from this mount", path.display());
            reader.warnings.push(Message::new(mount.location, text));
        }
        return Ok(None);
    };
    lines::settings(&file).map(Some)
}

/// Reports a `server.properties` that is mounted where the image does not read it.
fn report_ignored_file(container: &Container, image: &Image, reader: &mut Reader<'_>) {
    let mounts = &container.service.mounts.by_target;
    let Some((_, mount)) = mounts.iter().find(|(target, _)| target.ends_with("server.properties")) else { return };
    let message = |text| Message::new(mount.location.clone(), text);
    if image.vendor == Vendor::Unknown {
        let message = message("this file is not read, because the image is not known".to_owned());
        return reader.warnings.push(message.help("if the broker uses it, assess the file itself"));
    }
    let help =
        image.settings_files.first().map_or("set its values as variables".to_owned(), |it| format!("mount it at {it}"));
    let owner = image.owner();
    let message = message(format!("{owner} takes no settings from a file at this path"));
    reader.ineffective.push(message.about_words(&[&owner, "takes no settings from"]).help(help));
}

/// Reports the variables that `cause` switches off.
fn report_ignored_environment(
    container: &Container,
    image: &Image,
    settings: &Settings,
    cause: &str,
    reader: &mut Reader<'_>,
) {
    for (name, variable) in &container.service.environment {
        let Some(setting) = image.setting_name(name).filter(|setting| matters(setting)) else { continue };
        if !container.commands.variables.contains(name) && settings.value(&setting) != Some(&variable.text.value) {
            let text = format!("{name} has no effect, because {cause} switches the image's variables off");
            let help = format!("set {setting} where the other settings are");
            reader.ineffective.push(
                Message::new(variable.text.location.clone(), text)
                    .about_words(&[name, "has no effect because", cause])
                    .help(help),
            );
        }
    }
}

/// The role that a node's settings give it.
pub(super) fn role(settings: &Settings, service: &Service) -> Result<Role, Message> {
    let Service { name, location, .. } = service;
    let help = match service.reference().kafka() {
        Some(_) => "Kafka needs one of them: check the names of the variables against the image's documentation",
        None => "the image is not known: assess the server.properties of the running container instead",
    };
    let given = |name| settings.get(name).filter(|entry| !entry.value.is_empty());
    let Some(roles) = given(ROLES) else {
        return given(ZOOKEEPER_CONNECT).map(|_| Role::Broker).ok_or_else(|| {
            Message::new(
                location.clone(),
                format!("the service `{name}` sets neither process.roles nor {ZOOKEEPER_CONNECT}"),
            )
            .help(help)
        });
    };
    Role::parse(roles, location)
}

//! Collects the settings of one pod that runs Kafka: the image's defaults, a file, variables and `--override`.

use super::environment::{self, Variables};
use super::program::KAFKA_START;
use super::workload::{Container, Process};
use super::{Remarks, properties, samples};
use crate::formats::images::{self, Image, SAMPLE, SINGLE_NODE, Vendor, is_start_script, matters};
use crate::formats::kubernetes_values::instruction;
use crate::kafka::Role;
use crate::kafka::quorum::{ROLES, ZOOKEEPER_CONNECT};
use crate::shell::text::UNKNOWN;
use crate::shell::{Argument, Files};
use crate::syntax::template::has_placeholder;
use crate::{EditKind, EditSite, Message, Origin, Settings, Sourced};

const OVERRIDE: &str = "--override";
/// The settings whose value may be unknown: each pod computes its own, or only the beginning of a path counts.
const PER_POD: [&str; 6] = ["node.id", "broker.id", "broker.rack", "log.dirs", "log.dir", "metadata.log.dir"];

/// The configuration with which Kafka starts.
pub(super) struct Configuration {
    pub settings: Settings,
    pub role: Role,
    /// Whether Kafka gets a whole file, to which the image's script adds no directory for the data.
    pub is_own_file: bool,
}

pub(super) fn configuration(
    container: &Container<'_>,
    process: &Process,
    image: &Image,
    remarks: &mut Remarks,
) -> Result<Configuration, Message> {
    let script = process.calls_of(|word| is_start_script(word.as_str())).next();
    let direct = process.call_of(KAFKA_START);
    check_start(process)?;
    let variables = process.variables(script.or(direct).map(|(call, _)| call));
    let (mut settings, owner) = match direct.filter(|_| script.is_none()) {
        Some((_, arguments)) => {
            (of_command(container, process, arguments, remarks)?, Some("a command that starts Kafka itself"))
        }
        None => {
            if process.has_command && script.is_none() {
                let location = container.words().next().map_or(&container.node.location, |word| &word.location);
                let text = "this command is assumed to start the broker as the image's own script does";
                remarks.warnings.push(Message::new(location.clone(), text));
            }
            of_image(container, process, image, &variables, remarks)?
        }
    };
    add_overrides(direct.or(script).map_or(&[], |(_, arguments)| arguments), &mut settings);
    for (name, entry) in settings.entries.iter().filter(|(name, _)| matters(name)) {
        let is_unknown = entry.value.contains(UNKNOWN) && !PER_POD.contains(&name.as_str());
        if is_unknown || has_placeholder(&entry.value) {
            let location = entry.origin.location().unwrap_or(&container.node.location).clone();
            let cause =
                if is_unknown { "is in a Secret, in a missing ConfigMap, or computed" } else { "is a placeholder" };
            let help = "write the value, or render the template and name the result";
            return Err(Message::new(location, format!("the value of {name} {cause}")).help(help));
        }
    }
    report_ignored_variables(process, image, &variables, &settings, owner, remarks);
    Ok(Configuration { role: role(container, process, &settings)?, settings, is_own_file: owner.is_some() })
}

/// Refuses a command of which a part is not known, if that part may decide how Kafka starts.
fn check_start(process: &Process) -> Result<(), Message> {
    let mut starts = process.calls_of(|word| word.program() == KAFKA_START);
    if let Some(((first, _), (_, second))) = starts.next().zip(starts.next()) {
        let location = second.first().and_then(|it| it.position().origin.location().cloned());
        if let Some(location) = location.filter(|_| !first.is_certain) {
            return Err(Message::new(location, "a condition that is not known decides which command starts Kafka"));
        }
    }
    process.unread.first().map_or(Ok(()), |unread| Err(unread.clone()))
}

/// The settings of the file that the command passes to `kafka-server-start`.
fn of_command(
    container: &Container<'_>,
    process: &Process,
    arguments: &[Argument],
    remarks: &mut Remarks,
) -> Result<Settings, Message> {
    let path = arguments.iter().find(|it| !it.as_str().starts_with('-'));
    let position = path.map(Argument::position);
    let location = position.as_ref().and_then(|it| it.origin.location()).unwrap_or(&container.node.location);
    let (name, files) = (path.map_or("", Argument::as_str), &process.files);
    let uses_zookeeper = arguments.iter().any(|it| it.as_str().starts_with(ZOOKEEPER_CONNECT));
    let sample =
        || samples::file(name, files.has_kraft_sample && !uses_zookeeper).filter(|_| files.exists(name).is_none());
    let Some(text) = files.read(name, container.budget)?.or_else(sample) else {
        let unknown = Message::new(location.clone(), "the file with which this command starts Kafka is not known");
        return Err(process.environment.missing.first().cloned().unwrap_or(unknown));
    };
    let mut settings = properties::read(&text, location, &mut remarks.warnings)?;
    let is_sample = |entry: &Sourced<String>| entry.origin.location().is_none();
    if container.image().kafka().is_none() && settings.entries.values().any(is_sample) {
        let text = "the image is not known: its server.properties is assumed to be Kafka's sample";
        remarks.warnings.push(Message::new(location.clone(), text));
        // An image whose command sets log.dir has removed the sample's log.dirs, which would override it.
        if arguments.iter().any(|it| it.as_str().starts_with("log.dir=")) {
            settings.entries.retain(|name, entry| name != "log.dirs" || !is_sample(entry));
        }
    }
    settings.site = settings.site.or_else(|| Some(override_site(container, path?, location)));
    Ok(settings)
}

/// The place to add an option: after the file's name in a script, or at the end of the container's list of words.
fn override_site(container: &Container<'_>, path: &Argument, location: &crate::Location) -> EditSite {
    let is_item = container.words().any(|word| word.text() == Some(&*path.raw));
    let key = if container.node.get("args").is_some() { "args" } else { "command" };
    let operation = match is_item {
        true => Some(crate::edit::Operation::append(container.node, &[key], "\"--override={name}={value}\"")),
        false => path.position().insert_after(&path.raw, " --override {name}={value}"),
    };
    EditSite::new(location.clone(), EditKind::Add, "--override {name}={value}").edited_by(operation)
}

/// The settings if the image's script starts Kafka, and the cause if that script ignores the variables.
fn of_image(
    container: &Container<'_>,
    process: &Process,
    image: &Image,
    variables: &Variables,
    remarks: &mut Remarks,
) -> Result<(Settings, Option<&'static str>), Message> {
    let mounted = process.files.list("/", container.budget)?.into_iter().find(|it| it.ends_with("/server.properties"));
    let is_known = container.image().kafka().is_some();
    let mut file = None;
    for path in image.settings_files.iter().copied().chain(mounted.as_deref().filter(|_| !is_known)) {
        file = file.or(process.files.read(path, container.budget)?);
    }
    if !is_known {
        let defaults = if image.vendor == Vendor::Bitnami { "those of Bitnami's image" } else { "Kafka's own" };
        let defaults = if file.is_some() { "those of the mounted server.properties" } else { defaults };
        let text = format!("the image is not known: its defaults are assumed to be {defaults}");
        remarks.warnings.push(Message::new(container.image_location().clone(), text));
    } else if let Some(path) = mounted.filter(|_| file.is_none()) {
        let mount = process.files.covering(path.as_ref()).map_or(container.node, |mount| &mount.node);
        let text = format!("{} takes no settings from {}", image.owner(), path.escape_debug());
        let help =
            image.settings_files.first().map_or("set its values as variables".into(), |it| format!("mount it at {it}"));
        remarks.ineffective.push(
            Message::new(mount.location.clone(), text)
                .about_words(&[&image.owner(), "takes no settings from"])
                .help(help),
        );
    }
    let mut settings = match &file {
        Some(text) => properties::read(text, &container.node.location, &mut remarks.warnings)?,
        None => images::defaults(image.defaults, &image.owner()),
    };
    if file.is_some() && image.vendor == Vendor::Bitnami {
        // The chart writes this line, which Kafka ignores.
        settings.entries.remove("logs.dir");
        return Ok((settings, Some("a mounted server.properties")));
    }
    if let Some(missing) = process.environment.missing.first() {
        return Err(missing.clone());
    }
    remarks.warnings.extend(process.environment.doubts.iter().cloned());
    add_variables(image, variables, &mut settings);
    // Apache's image uses its own file only if it is given no setting at all.
    if image.vendor == Vendor::Apache && settings.entries.is_empty() {
        settings = images::defaults(&[SAMPLE, &SINGLE_NODE].concat(), &image.owner());
        let template = "configure the node through KAFKA_* variables, with KAFKA_{NAME}: {value}";
        settings.site = Some(instruction(&container.node.location, template));
    }
    settings.site = settings.site.or_else(|| Some(environment::addition(container, image.prefix)));
    Ok((settings, None))
}

fn add_variables(image: &Image, variables: &Variables, settings: &mut Settings) {
    // Bitnami's aliases override the variables with its prefix.
    let (own, aliases): (Vec<_>, Vec<_>) = variables.iter().partition(|(name, _)| name.starts_with(image.prefix));
    for (name, variable) in own.into_iter().chain(aliases) {
        let is_set = image.vendor != Vendor::Bitnami || !variable.value.is_empty();
        if let Some(setting) = image.setting_name(name).filter(|_| is_set) {
            settings.insert(setting, variable.clone());
        }
    }
    let commands = [("ID_COMMAND", "broker.id"), ("RACK_COMMAND", "broker.rack")];
    for (ending, setting) in
        commands.into_iter().filter(|_| !matches!(image.vendor, Vendor::Apache | Vendor::Confluent))
    {
        if let Some((_, command)) = variables.iter().find(|(name, _)| name.ends_with(ending)) {
            settings.insert(setting, command.clone().map(|_| UNKNOWN.to_string()));
        }
    }
}

fn add_overrides(arguments: &[Argument], settings: &mut Settings) {
    for (index, argument) in arguments.iter().enumerate() {
        let (word, prefix) = match argument.as_str().strip_prefix(OVERRIDE) {
            Some("") => (arguments.get(index + 1).unwrap_or(argument), ""),
            Some(_) => (argument, "--override="),
            None => continue,
        };
        let Some((name, value)) = word.as_str().strip_prefix(prefix).and_then(|it| it.split_once('=')) else {
            continue;
        };
        let position = word.position();
        let operation = position.replace(&word.raw, &format!("{prefix}{name}={{value}}"));
        let site = |location: &crate::Location| {
            EditSite::new(location.clone(), EditKind::Replace, format!("{OVERRIDE} {name}={{value}}"))
                .edited_by(operation)
        };
        let site = position.origin.location().map(site);
        settings.insert(name, Sourced { value: value.to_owned(), origin: position.origin, site });
    }
}

/// Reports the variables that are meant as settings. `cause` switches all of them off.
fn report_ignored_variables(
    process: &Process,
    image: &Image,
    variables: &Variables,
    settings: &Settings,
    cause: Option<&str>,
    remarks: &mut Remarks,
) {
    for (name, variable) in variables.iter().filter(|(name, _)| !process.used_variables.contains(*name)) {
        let Origin::Line(location) = &variable.origin else { continue };
        let differs = |setting: &String| matters(setting) && settings.value(setting) != Some(&variable.value);
        let at = |text: String| Message::new(location.clone(), text);
        let (message, help) =
            match (cause, image.setting_name(name).filter(differs)) {
                (Some(cause), Some(setting)) => (
                    at(format!("{name} has no effect, because {cause} switches the image's variables off"))
                        .about_words(&[name, "has no effect because", cause]),
                    format!("set {setting} where the other settings are"),
                ),
                // Bitnami's chart sets the directory of the log files with this name.
                (None, _) if image.vendor != Vendor::Unknown && name != "KAFKA_LOG_DIR" => {
                    let Some(correct) = image.correct_name(name, &variable.value, settings) else { continue };
                    let (owner, name) = (image.owner(), name.escape_debug().to_string());
                    (
                        at(format!("{owner} ignores {name}")).about_words(&[&owner, "ignores", &name]),
                        format!("write {correct}"),
                    )
                }
                _ => continue,
            };
        remarks.ineffective.push(message.help(help));
    }
}

fn role(container: &Container<'_>, process: &Process, settings: &Settings) -> Result<Role, Message> {
    let given = |name| settings.get(name).filter(|entry| !entry.value.is_empty());
    let Some(roles) = given(ROLES) else {
        let text = format!("the files give it neither {ROLES} nor {ZOOKEEPER_CONNECT}");
        let unknown = || {
            process.environment.doubts.first().cloned().unwrap_or(Message::new(container.node.location.clone(), text))
        };
        return given(ZOOKEEPER_CONNECT).map(|_| Role::Broker).ok_or_else(unknown);
    };
    Role::parse(roles, &container.node.location)
}

//! Reads all services of a compose project for a scenario: [`roles`] decides what each is, [`servers`] and
//! [`process`] describe them, and [`hosts`] gives them their names.

mod command;
mod contents;
mod dockerfile;
mod file_system;
mod hosts;
mod in_image;
mod process;
mod roles;
mod servers;
mod startup;
mod unapplied;
mod volumes;

use std::collections::BTreeMap;
use std::rc::Rc;

use self::contents::WithContents;
use self::file_system::FileSystem;
use self::hosts::Hosts;
use self::roles::Kind;
use self::unapplied::Runtime;
use super::container::Container;
use super::declaration::Document;
use super::project::Project;
use super::service::Service;
use super::{Unchosen, choice};
use crate::application::{Application, ClusterTables, Component, Machine, Role};
use crate::formats::File;
use crate::formats::images::Reference;
use crate::reader::{Broker, Reader};
use crate::{Input, Location, Message, Options};

/// A service with what is known of its image.
struct Inspected<'a> {
    service: &'a Service,
    files: FileSystem<'a>,
    kind: Kind,
}

impl Application {
    /// Merges at least one compose file, as `docker compose -f` does.
    ///
    /// # Errors
    /// If a file is invalid or no compose file, or [`Options::cluster`] names a broker that is not in it.
    pub fn read(inputs: &[Input], machine: &dyn Machine, options: &Options) -> Result<Application, Message> {
        let reader = &mut Reader::new(machine, options);
        let mut project = Project::load(inputs.iter().map(document).collect::<Result<_, _>>()?, reader)?;
        let machine = &WithContents::new(&mut project.services, machine);
        reader.files = machine;
        reader.warnings.extend(hosts::add_links(&mut project.services));
        let (mut containers, mut missing_files) = (Vec::new(), BTreeMap::new());
        for mut service in std::mem::take(&mut project.services) {
            let error =
                service.load_env_files(reader).map(|it| it.help("create it, or add its variables to the scenario"));
            missing_files.extend(error.map(|error| (service.name.clone(), error)));
            adopt_broker_base(&mut service, machine);
            containers.push(Container::new(service, reader)?);
        }
        let mut all: Vec<Inspected<'_>> = containers.iter().map(|container| inspect(container, machine)).collect();
        replace_artemis(&mut all, options);
        roles::adopt_collectors(&mut all);
        let (start, mut hosts) = (inputs[0].at(1), Hosts::new(&all));
        let (broker, cluster) = cluster(&containers, &project, &all, &mut hosts, &start, reader)?.unzip();
        let mut components = Vec::new();
        for inspected in all.iter().filter(|it| broker.is_none_or(|broker| it.kind != Kind::Broker(broker))) {
            let mut component = component(inspected, &all, &mut hosts);
            reader
                .warnings
                .extend(missing_files.remove(&component.service).filter(|_| !matches!(inspected.kind, Kind::Tool(_))));
            component.container =
                in_image::read(inspected, &all, &project.name).filter(|_| component.process.count > 0);
            components.push(component);
        }
        roles::assign_jobs(&mut components, &all);
        for service in &project.inactive {
            let inspected = Inspected { service, files: FileSystem::of(service, machine), kind: Kind::Program };
            let reason = format!("it needs --profile {}", service.profiles[0]);
            let role = Role::LeftOut { reason, matters: false };
            components.push(Component { role, ..component(&inspected, &all, &mut hosts) });
        }
        Ok(Application {
            start,
            cluster,
            components,
            files: machine.files.clone(),
            warnings: std::mem::take(&mut reader.warnings),
        })
    }
}

/// Reads a broker that is built from its vendor's image, and keeps that image's command, as that image.
fn adopt_broker_base(service: &mut Service, machine: &dyn Machine) {
    let stage = FileSystem::of(service, machine).image;
    let base = Reference::parse(&stage.base);
    if (base.kafka().is_some() || base.is_rabbitmq()) && stage.command.is_empty() && stage.entrypoint.is_empty() {
        service.set_base(&stage.base, &stage.env);
    }
}

/// Lets ActiveMQ Classic take the place of Artemis if `--cluster` asks for it, and the file has no Classic of its own.
fn replace_artemis(all: &mut [Inspected<'_>], options: &Options) {
    let classic = Kind::Broker(Broker::ActiveMq);
    if options.cluster.as_deref().and_then(Broker::named) == Some(Broker::ActiveMq)
        && all.iter().all(|it| it.kind != classic)
    {
        all.iter_mut().filter(|it| roles::is_artemis(&it.files)).for_each(|it| it.kind = classic);
    }
}

fn inspect<'a>(container: &'a Container, machine: &'a dyn Machine) -> Inspected<'a> {
    let files = FileSystem::of(&container.service, machine);
    Inspected { service: &container.service, kind: roles::kind(container, &files), files }
}

fn document(input: &Input) -> Result<Rc<Document>, Message> {
    let document = Document::parse(Rc::new(input.clone()))?;
    if !choice::recognises(&File::new(input)) {
        let help = "name a file with `services`, each with an `image` or a `build`";
        return Err(Message::new(input.at(1), "this is not a compose file").help(help));
    }
    Ok(Rc::new(document))
}

/// Chooses the broker, and reads it as `assess` does.
fn cluster(
    containers: &[Container],
    project: &Project,
    all: &[Inspected<'_>],
    hosts: &mut Hosts,
    start: &Location,
    reader: &mut Reader<'_>,
) -> Result<Option<(Broker, ClusterTables)>, Message> {
    let members = |broker| all.iter().filter(move |it| it.kind == Kind::Broker(broker)).map(|it| it.service);
    let mut present = Broker::ALL.iter().copied().filter(|broker| members(*broker).next().is_some());
    let broker = match &reader.options.cluster {
        None => present.next(),
        Some(name) => {
            let of_service = present.clone().find(|broker| members(*broker).any(|it| it.name == *name));
            Some(present.find(|broker| Broker::named(name) == Some(*broker)).or(of_service).ok_or_else(|| {
                let help = "--cluster takes kafka, rabbitmq, activemq or the service of a broker, and is needed only if the file has several";
                Message::new(start.clone(), format!("this compose file has no broker of the kind `{name}`")).help(help)
            })?)
        }
    };
    let Some(broker) = broker else { return Ok(None) };
    let services: Vec<&Service> = members(broker).collect();
    let read = super::read_cluster(containers, project, Unchosen::SharesFirst, reader);
    let read = read.and_then(|kind| (kind == Some(broker)).then(|| broker.combine(reader)).transpose());
    let fallback = format!("one broker of {} with default settings is simulated", broker.name());
    let cluster = match read {
        Ok(Some(cluster)) => Some(cluster),
        Ok(None) => {
            let text = format!("the configuration of `{}` is not read, so {fallback}", services[0].name);
            reader.warnings.push(Message::new(services[0].location.clone(), text));
            None
        }
        Err(error) => {
            reader.warnings.push(Message { text: format!("{}, so {fallback}", error.text), ..error });
            None
        }
    };
    let aliases = hosts.of_cluster(broker, &services);
    reader.warnings.extend(services.iter().flat_map(|it| unapplied::warnings(it, Runtime::Replacement)));
    let chosen = services.iter().find(|it| Some(&it.name) == reader.options.cluster.as_ref()).unwrap_or(&services[0]);
    let login = if broker == Broker::RabbitMq { login(chosen, &mut reader.warnings) } else { Vec::new() };
    let mut tables = ClusterTables::new(broker, cluster.as_ref(), &aliases, &login, &mut reader.warnings);
    let warning = |text: String, help: &str| Message::new(services[0].location.clone(), text).help(help);
    if let Some(reason) = tables.remove_invalid() {
        let text = format!("the declared topics or queues are left out, because a scenario cannot have them: {reason}");
        reader.warnings.push(warning(text, "declare those that your services do not create themselves"));
    }
    Ok(Some((broker, ClusterTables { services: services.iter().map(|it| it.name.clone()).collect(), ..tables })))
}

/// The settings for RabbitMQ's user and virtual host, from the variables of the official image or of Bitnami's.
fn login(service: &Service, warnings: &mut Vec<Message>) -> Vec<(&'static str, String)> {
    let is_bitnami = service.reference().repository.contains("bitnami");
    let settings = [
        ("default_user", "RABBITMQ_DEFAULT_USER", "RABBITMQ_USERNAME", Some("user")),
        ("default_pass", "RABBITMQ_DEFAULT_PASS", "RABBITMQ_PASSWORD", Some("bitnami")),
        ("default_vhost", "RABBITMQ_DEFAULT_VHOST", "RABBITMQ_VHOST", None),
    ];
    let values = settings.into_iter().filter_map(|(setting, official, of_bitnami, default)| {
        let variable = service.environment.get(official).or(service.environment.get(of_bitnami).filter(|_| is_bitnami));
        let value = variable.and_then(|it| it.text.resolved().map_err(|error| warnings.push(error)).ok());
        Some((setting, value.filter(|it| !it.is_empty()).or(default.filter(|_| is_bitnami))?.to_owned()))
    });
    values.collect()
}

fn component(inspected: &Inspected<'_>, all: &[Inspected<'_>], hosts: &mut Hosts) -> Component {
    let Inspected { service, files, kind } = inspected;
    let (mut warnings, mut of_process) = (Vec::new(), Vec::new());
    let mut process = process::read(service, files, &mut of_process);
    process.volumes = volumes::read(inspected, all, &mut of_process);
    let left_out =
        |reason: &str, matters| (Role::LeftOut { reason: reason.to_owned(), matters }, hosts::port(inspected, all));
    let (role, port) = match kind {
        _ if process.count == 0 => left_out("it has no replicas", false),
        Kind::Program => (Role::Service, hosts::port(inspected, all)),
        Kind::Server(preset) => {
            let (server, port) = servers::read(*preset, inspected, all, &mut warnings);
            (Role::Server(Box::new(server)), Some(port))
        }
        Kind::Mail(port) => (Role::Mail, Some(hosts::smtp_port(service, all, *port))),
        Kind::Registry => (Role::Registry, Some(roles::registry_port(service))),
        Kind::Broker(broker) => {
            let name = broker.name().to_lowercase();
            left_out(&format!("a scenario has one kind of broker; --cluster {name} chooses this one"), true)
        }
        Kind::Tool(reason) => left_out(reason, false),
        Kind::OtherServer if roles::is_artemis(files) => left_out(roles::ARTEMIS, true),
        Kind::OtherServer => left_out(roles::NO_PRESET, true),
        Kind::Unsupported(reason) | Kind::NeedsImage(reason) => left_out(reason, true),
    };
    if matches!(role, Role::Service | Role::LeftOut { .. }) {
        warnings = of_process;
    } else {
        warnings.extend(unapplied::warnings(service, Runtime::Replacement));
    }
    let (name, aliases) = hosts.of_component(service, port);
    warnings.extend(hosts::unreachable_addresses(service));
    let startup = startup::read(service, all);
    let (service, location) = (service.name.clone(), service.location.clone());
    Component {
        service,
        name,
        location,
        aliases,
        port,
        role,
        process,
        startup,
        container: None,
        uses_image: false,
        warnings,
    }
}

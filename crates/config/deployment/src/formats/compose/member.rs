//! A service that runs Kafka or ZooKeeper, and the places at which its settings are changed.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::container::{Container, Program};
use super::editor::{Audience, Editor};
use super::service::Service;
use super::variable::Variable;
use super::{environment, rabbitmq};
use crate::formats::images::{Image, Vendor, matters};
use crate::kafka::Role;
use crate::paths::join;
use crate::reader::Reader;
use crate::{EditKind, Message, Settings, Sourced};

/// The settings whose values differ between nodes.
const OWN_SETTINGS: [&str; 3] = ["broker.rack", "node.id", "broker.id"];

pub(super) struct Member<'a> {
    pub container: &'a Container,
    pub image: &'static Image,
    pub role: Role,
    pub settings: Settings,
    pub replicas: Sourced<u32>,
    /// The lines of the service that have no effect.
    pub ineffective: Vec<Message>,
    /// The variable for each setting, with its name.
    variables: BTreeMap<String, (&'a str, &'a Variable)>,
    /// Whether a new setting belongs in the environment.
    takes_variables: bool,
}

impl<'a> Member<'a> {
    pub fn new(container: &'a Container, reader: &mut Reader<'_>) -> Result<Option<Member<'a>>, Message> {
        let service = &container.service;
        let of_rabbitmq = format!("is read only with --cluster {}", reader.cluster_value("rabbitmq"));
        let mut skip = |reason: &str| {
            reader
                .skipped
                .push(Message::new(service.location.clone(), format!("the service `{}` {reason}", service.name)));
            Ok(None)
        };
        let (Program::Kafka(image) | Program::ZooKeeper(image)) = container.program else {
            return skip(if rabbitmq::is_node(service) { &of_rabbitmq } else { "is no broker" });
        };
        let replicas = service.replicas()?;
        if replicas.value == 0 {
            return skip("has no replicas");
        }
        let earlier = reader.ineffective.len();
        let (settings, role, variables) = if let Program::ZooKeeper(_) = container.program {
            let variables = service.environment.iter().filter_map(|(name, variable)| {
                Some((image.zookeeper_setting_name(name)?.to_owned(), (name.as_str(), variable)))
            });
            (super::zookeeper::settings(container, image, reader)?, Role::ZooKeeper, variables.collect())
        } else {
            let settings = super::broker::settings(container, image, reader)?;
            let role = super::broker::role(&settings, service)?;
            warn_about_image(container, image, reader);
            let variables = environment::settings_of(service, image).into_iter();
            (settings, role, variables.map(|(setting, name, variable)| (setting, (name, variable))).collect())
        };
        let (ineffective, takes_variables) = (reader.ineffective.split_off(earlier), settings.site.is_none());
        Ok(Some(Member { container, image, role, settings, replicas, ineffective, variables, takes_variables }))
    }

    pub fn service(&self) -> &'a Service {
        &self.container.service
    }

    pub fn id(&self) -> Option<u32> {
        ["node.id", "broker.id"].iter().find_map(|name| self.settings.value(name)?.parse().ok())
    }

    /// The directories that receive the node's data.
    pub fn directories(&self) -> Vec<PathBuf> {
        self.image.data_directories(self.role, &self.settings).iter().map(|it| join(Path::new("/"), it)).collect()
    }

    /// The variable that gives a setting, with its name.
    pub fn variable(&self, setting: &str) -> Option<(&'a str, &'a Variable)> {
        self.variables.get(setting).copied()
    }

    /// The name of the variable that gives a setting of Kafka, or would give it.
    pub fn variable_name(&self, setting: &str) -> String {
        self.variable(setting).map_or_else(|| self.image.variable_name(setting), |(name, _)| name.to_owned())
    }

    pub fn has_known_image(&self) -> bool {
        let reference = self.service().reference();
        if self.role == Role::ZooKeeper { reference.zookeeper() } else { reference.kafka() }.is_some()
    }

    /// Whether the image's script turns variables into the node's settings.
    pub fn is_configured_by_variables(&self) -> bool {
        self.takes_variables
    }

    /// Whether this is Apache's image with its own file of settings.
    pub fn is_unconfigured(&self) -> bool {
        let is_instruction = self.settings.site.as_ref().is_some_and(|site| site.kind == EditKind::Instruction);
        self.image.vendor == Vendor::Apache && self.variables.is_empty() && is_instruction
    }

    /// Whether everything that sets the node apart from others is in plain variables of a well-known image.
    pub fn can_be_copied(&self) -> bool {
        let service = self.service();
        let is_mounted = |path: &&str| service.mounts.host_file(path).is_some_and(|(_, it)| it.is_file || it.is_parent);
        let is_computed = |name: &String| name.ends_with("_COMMAND") || name.ends_with("ADVERTISED_HOST_NAME");
        // The image confluent-local has defaults for the listeners and the voters.
        let has_hidden_defaults = self.image.defaults.iter().any(|(name, _)| *name == "node.id");
        self.takes_variables
            && self.has_known_image()
            && self.image.vendor != Vendor::Wurstmeister
            && !has_hidden_defaults
            && service.command.is_none()
            && service.entrypoint.is_none()
            && !self.image.settings_files.iter().any(is_mounted)
            && !service.environment.keys().any(is_computed)
    }

    /// Gives the variables their operations, and the node a place for a new one. `peers` get the same settings.
    pub fn add_sites(&mut self, editor: &Editor<'_>, peers: Audience<'_>) {
        let (service, is_zookeeper) = (self.service(), self.role == Role::ZooKeeper);
        let own = [service];
        for (setting, (name, variable)) in self.variables.iter().filter(|(name, _)| is_zookeeper || matters(name)) {
            let entry = self.settings.entries.get_mut(setting);
            if let Some(entry) = entry.filter(|entry| entry.site == Some(variable.site(name))) {
                let audience = if OWN_SETTINGS.contains(&setting.as_str()) { &own } else { peers };
                entry.site = Some(editor.variable_site(service, name, audience));
            }
        }
        if self.takes_variables && !is_zookeeper {
            let name = format!("{}{{NAME}}", self.image.prefix);
            let siblings = self.variables.values().map(|(_, variable)| *variable);
            self.settings.site = Some(editor.shared_site(service, &name, siblings, peers));
        }
    }
}

fn warn_about_image(container: &Container, image: &Image, reader: &mut Reader<'_>) {
    let service = &container.service;
    let location = service.image.as_ref().map_or(&service.location, |image| &image.location).clone();
    let unresolved = service.image.as_ref().and_then(|image| image.resolved().err());
    if service.reference().kafka().is_none() && !container.bypasses_image_script() {
        let model = if image.vendor == Vendor::Bitnami { "those of Bitnami's image" } else { "Kafka's own" };
        let text = format!("the image is not known: its defaults are assumed to be {model}");
        reader.warnings.push(Message { help: unresolved.and_then(|it| it.help), ..Message::new(location, text) });
    } else if let Some(problem) = unresolved {
        reader.warnings.push(Message { text: format!("the image may be misread: {}", problem.text), ..problem });
    }
    if image.vendor == Vendor::Wurstmeister && service.environment.contains_key("RACK_COMMAND") {
        let text = "RACK_COMMAND is not run, so the broker has no rack";
        reader.warnings.push(Message::new(service.location.clone(), text).help("set KAFKA_BROKER_RACK"));
    }
}

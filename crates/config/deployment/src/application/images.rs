//! Lets the services of an application run from their images, as far as those can be had.

use plan::{Duration, ServerPreset};

use super::{Application, Component, Role, health_command};
use crate::Message;

/// The image of a service.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WantedImage {
    /// The name of the service in the compose file.
    pub service: String,
    /// The tag.
    pub name: String,
    /// Whether compose builds the image.
    pub is_built: bool,
    /// Whether compose has chosen the tag, so that no registry has it.
    pub is_local: bool,
}

/// The parts of an image's configuration that decide a scenario's text.
#[derive(Clone, Default, Debug)]
pub struct FoundImage {
    /// The tag under which the image was found.
    pub name: String,
    /// The TCP ports of `EXPOSE`.
    pub ports: Vec<u16>,
    /// The words of `HEALTHCHECK`, which begin with `CMD`, `CMD-SHELL` or `NONE`.
    pub health_test: Vec<String>,
}

/// A service as it runs from its image.
#[derive(Debug)]
pub(crate) struct ContainerSpec {
    pub image: String,
    pub is_built: bool,
    pub is_local: bool,
    /// Whether the image is that of a known server without a preset.
    pub is_server: bool,
    pub entrypoint: Option<Vec<String>>,
    pub command: Vec<String>,
    /// The further keys whose values are texts.
    pub keys: Vec<(&'static str, String)>,
    pub has_init: bool,
    pub grace: Option<String>,
    pub health_test: Option<Vec<String>>,
    pub env: Vec<(String, String)>,
    pub volumes: Vec<String>,
    pub warnings: Vec<Message>,
}

impl Application {
    /// Lets each service without a given command run from its image, if `find` has that. Returns the other images.
    pub fn use_images(&mut self, find: &mut dyn FnMut(&WantedImage) -> Option<FoundImage>) -> Vec<WantedImage> {
        let mut missing = Vec::new();
        for component in &mut self.components {
            let Some(ContainerSpec { image, is_built, is_local, .. }) = &component.container else { continue };
            let wanted = WantedImage {
                service: component.service.clone(),
                name: image.clone(),
                is_built: *is_built,
                is_local: *is_local,
            };
            match find(&wanted) {
                Some(found) => component.use_image(found),
                None => missing.push(wanted),
            }
        }
        // The `init` of a container cannot be a program of this machine.
        let containers = Vec::from_iter(self.components.iter().filter(|it| it.uses_image).map(|it| it.service.clone()));
        for job in self
            .components
            .iter_mut()
            .filter(|it| matches!(&it.role, Role::Init(server) if containers.contains(server)))
        {
            job.role = Role::Service;
        }
        missing
    }
}

impl Component {
    /// The container, if the service runs from its image.
    pub(super) fn image(&self) -> Option<&ContainerSpec> {
        self.container.as_ref().filter(|_| self.uses_image)
    }

    fn use_image(&mut self, found: FoundImage) {
        let spec = self.container.as_mut().expect("the service has an image");
        (self.uses_image, spec.image, self.warnings) = (true, found.name, std::mem::take(&mut spec.warnings));
        if let Some(period) = spec.grace.take_if(|period| Duration::parse(period).is_err()) {
            let text = format!("the `stop_grace_period` {period} of `{}` is not applied", self.service);
            self.warnings.push(Message::new(self.location.clone(), text).help("set its `grace`"));
        }
        let health = health_command(spec.health_test.as_ref().unwrap_or(&found.health_test));
        self.process.health = Some(health).filter(|words| !words.is_empty()).ok_or("it has none".to_owned());
        // A worker often shares the image of a server, so `EXPOSE` counts only with the image's own command.
        let has_own_port = spec.is_server || spec.entrypoint.is_none() && spec.command.is_empty();
        self.port = self.port.or(found.ports.first().copied().filter(|_| has_own_port));
        match &mut self.role {
            // Odradek's client has no login, so the preset creates the account and enforces none, as without an image.
            Role::Server(server) if server.preset == ServerPreset::MongoDb => {
                spec.env.retain(|(name, _)| !name.starts_with("MONGO_INITDB_ROOT_"));
                (spec.entrypoint, spec.command) = Default::default();
            }
            Role::Server(server) => server.settings.clear(),
            _ if spec.is_server && self.port.is_some() && !self.startup.is_job => self.role = Role::OtherServer,
            _ => self.role = Role::Service,
        }
    }
}

//! Translates the order in which compose starts services into `depends_on`, `health` and `job`.

use super::{Application, Component, Role};
use crate::Message;
use crate::table::Table;

#[derive(Default, Debug)]
pub(crate) struct Startup {
    /// The services that start first, and whether each must be healthy.
    pub depends_on: Vec<(String, bool)>,
    /// The services that start first, or whose names it has in its variables or its command.
    pub needs: Vec<String>,
    /// Whether the service runs once.
    pub is_job: bool,
    /// Whether only its name shows that it runs once.
    pub is_guessed: bool,
}

/// The command of a health check's `test`. Empty for `NONE`.
pub(crate) fn health_command(test: &[String]) -> Vec<String> {
    match test {
        [kind, words @ ..] if kind == "CMD" => words.to_vec(),
        [kind, words @ ..] if kind == "CMD-SHELL" => vec!["/bin/sh".into(), "-c".into(), words.join(" ")],
        _ => Vec::new(),
    }
}

impl Component {
    pub(super) fn is_server(&self) -> bool {
        matches!(self.role, Role::Server(_) | Role::OtherServer)
    }

    fn is_started(&self) -> bool {
        self.is_server() || matches!(self.role, Role::Service)
    }
}

impl Application {
    /// The programs and servers that a component depends on, and whether each must be healthy.
    fn dependencies<'a>(&'a self, of: &'a Component) -> impl Iterator<Item = (&'a Component, bool)> {
        let find =
            |name: &String| self.components.iter().find(|it| it.service == *name && it.is_started() && of.is_started());
        of.startup.depends_on.iter().filter_map(move |(name, is_healthy)| Some((find(name)?, *is_healthy)))
    }

    /// Whether another waits for the component's health check. A preset knows when its server is ready.
    fn needs_health(&self, component: &Component) -> bool {
        let waiting = self.components.iter().filter(|it| component.is_server() || !it.is_server());
        let mut awaited = waiting.flat_map(|it| self.dependencies(it)).filter(|(_, is_healthy)| *is_healthy);
        !matches!(component.role, Role::Server(_))
            && !component.startup.is_job
            && awaited.any(|(it, _)| it.name == component.name)
    }

    /// Adds the keys to a component's table. All servers are ready before any program starts.
    pub(super) fn with_startup(&self, table: Table, component: &Component) -> Table {
        let alike = self.dependencies(component).filter(|(other, _)| other.is_server() == component.is_server());
        let health = component.process.health.as_deref().ok().filter(|_| self.needs_health(component));
        let table = table.list("depends_on", &Vec::from_iter(alike.map(|(other, _)| other.name.clone())));
        table
            .list("health", health.unwrap_or_default())
            .optional("job", (component.startup.is_job && !component.is_server()).then_some(true))
    }

    pub(super) fn startup_warnings(&self, component: &Component) -> Vec<Message> {
        let name = &component.service;
        let later = self.dependencies(component).filter(|(other, _)| component.is_server() && !other.is_server());
        let order =
            later.map(|(other, _)| format!("the server `{name}` does not wait for the program `{}`", other.service));
        let health = component.process.health.as_ref().err().filter(|_| self.needs_health(component));
        let health =
            health.map(|reason| format!("no service waits for the health check of `{name}`, because {reason}"));
        let is_guessed = component.startup.is_guessed && matches!(component.role, Role::Service | Role::Init(_));
        let guess = is_guessed.then(|| {
            let text = format!("`{name}` is assumed to run once and exit, because of its name");
            let help = match component.role {
                Role::Service => "if it keeps running, remove its `job = true`",
                _ => "if it keeps running, give it `restart: always` in the compose file, and write the scenario again",
            };
            Message::new(component.location.clone(), text).help(help)
        });
        order.chain(health).map(|text| Message::new(component.location.clone(), text)).chain(guess).collect()
    }
}

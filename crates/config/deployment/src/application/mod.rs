//! Describes a whole application as a compose file starts it, and writes the scenario of `odradek new --from`.

mod cluster;
pub(crate) mod images;
mod selection;
mod startup;
mod write;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use plan::{Problem, ServerPreset, System};

pub(crate) use self::cluster::ClusterTables;
use self::images::ContainerSpec;
pub use self::images::{FoundImage, WantedImage};
pub(crate) use self::startup::{Startup, health_command};
use crate::{Files, Location, Message};

/// The folder of those that are declared as secrets, which the user writes.
pub const SECRETS_FOLDER: &str = "scenarios/secrets";

/// Gives access to the machine on which the application's programs will run.
pub trait Machine: Files {
    /// The kind of the entry at a path, after following links; `None` if there is none.
    fn entry(&self, path: &Path) -> Option<EntryKind>;
    /// The names in a folder, sorted. An empty path is the current folder.
    fn list(&self, folder: &Path) -> Vec<String>;
    /// Whether a folder of `PATH` has this program.
    fn has_program(&self, name: &str) -> bool;
}

/// The kind of an entry in a folder.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EntryKind {
    /// A folder.
    Folder,
    /// A file that may be executed.
    Executable,
    /// Any other file.
    File,
}

/// The services of a compose file, each with the part that it has in a scenario.
#[derive(Debug)]
pub struct Application {
    /// The first line of the first compose file.
    pub(crate) start: Location,
    pub(crate) cluster: Option<ClusterTables>,
    pub(crate) components: Vec<Component>,
    pub(crate) files: BTreeMap<PathBuf, String>,
    /// The warnings that concern no single component.
    pub(crate) warnings: Vec<Message>,
}

/// A service of the compose file that is no broker of the cluster.
#[derive(Debug)]
pub(crate) struct Component {
    /// The name in the compose file.
    pub service: String,
    /// The name in the scenario.
    pub name: String,
    pub location: Location,
    pub aliases: Vec<String>,
    pub port: Option<u16>,
    pub role: Role,
    /// The process, which counts for [`Role::Service`] and [`Role::Init`].
    pub process: Process,
    pub startup: Startup,
    /// `None` if the service cannot run from its image, or has been given a command.
    pub container: Option<ContainerSpec>,
    pub uses_image: bool,
    pub warnings: Vec<Message>,
}

#[derive(Debug)]
pub(crate) enum Role {
    Service,
    /// A job that prepares the data of the server with this name in the compose file.
    Init(String),
    Server(Box<Server>),
    /// A server without a preset, which runs from its image.
    OtherServer,
    Mail,
    Registry,
    /// The reason follows "because". With `matters`, the application may not work without the service.
    LeftOut {
        reason: String,
        matters: bool,
    },
}

#[derive(Debug)]
pub(crate) struct Server {
    pub preset: ServerPreset,
    pub image: String,
    /// The values of `user`, `password` and `database` that the file gives.
    pub account: Vec<(&'static str, String)>,
    pub settings: Vec<(String, String)>,
    pub init_files: Vec<PathBuf>,
    /// A shell script that takes the place of `init_files`.
    pub init_script: Option<Process>,
}

#[derive(Debug)]
pub(crate) struct Process {
    /// The command, or the reason why it is not known.
    pub command: Result<Vec<String>, String>,
    /// The container's own command; may be empty.
    pub original: Vec<String>,
    /// The health check, or the reason why it cannot run.
    pub health: Result<Vec<String>, String>,
    pub dir: PathBuf,
    pub env: Vec<(String, String)>,
    /// The entries of the key `volumes`.
    pub volumes: Vec<String>,
    pub count: u32,
}

/// A service whose command has to be given with [`Application::set_command`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MissingCommand {
    /// The name in the compose file.
    pub service: String,
    /// The reason why the container's command cannot be used.
    pub reason: String,
    /// The container's command as a shell reads it, if the files give one.
    pub original: Option<String>,
    /// The folder in which the command will run.
    pub dir: PathBuf,
}

impl Application {
    /// The kind of broker, if the application has one.
    pub fn system(&self) -> Option<System> {
        self.cluster.as_ref().map(|cluster| cluster.system)
    }

    /// The services whose command is not known.
    pub fn missing_commands(&self) -> Vec<MissingCommand> {
        let missing = |Component { service, process, .. }: &Component| {
            let words = process.original.iter().map(|word| quote(word));
            Some(MissingCommand {
                service: service.clone(),
                reason: process.command.clone().err()?,
                original: Some(words.collect::<Vec<_>>().join(" ")).filter(|line| !line.is_empty()),
                dir: Path::new(".").join(&process.dir).components().collect(),
            })
        };
        self.components
            .iter()
            .filter(|it| matches!(it.role, Role::Service | Role::Init(_)) && !it.uses_image)
            .filter_map(missing)
            .collect()
    }

    /// Gives a service its command line, or leaves it out if the line is empty. A service that was left out becomes a
    /// program, and a name that the file lacks adds one in the current folder.
    ///
    /// # Errors
    /// If the line is invalid, or the name is a broker's, a server's or a stub's, or looks misspelt.
    pub fn set_command(&mut self, service: &str, line: &str) -> Result<(), Problem> {
        let command = (!line.trim().is_empty()).then(|| scenario::split_command(line)).transpose()?;
        let Some(component) = self.components.iter_mut().find(|it| it.service.eq_ignore_ascii_case(service)) else {
            return self.add_service(service, command);
        };
        match (command, &component.role) {
            (None, _) => component.role = Role::LeftOut { reason: "its command is empty".into(), matters: false },
            (Some(command), Role::Init(_)) => component.process.command = Ok(command),
            (Some(command), Role::Service | Role::LeftOut { .. }) => {
                (component.role, component.process.command) = (Role::Service, Ok(command));
            }
            (Some(_), _) => {
                return Err(Problem::new(format!("`{service}` is a server or a stub, and needs no command")));
            }
        }
        (component.container, component.uses_image) = (None, false);
        Ok(())
    }

    fn add_service(&mut self, service: &str, command: Option<Vec<String>>) -> Result<(), Problem> {
        if self.cluster.iter().flat_map(|cluster| &cluster.services).any(|name| name == service) {
            return Err(Problem::new(format!("`{service}` is a simulated broker, and needs no command")));
        }
        let names = || self.components.iter().map(|it| it.service.as_str());
        let is_similar = |name: &&str| strsim::damerau_levenshtein(name, service) <= name.len().min(8) / 3;
        let (Some(command), None) = (command, names().find(is_similar)) else {
            let help = format!("its services are {}", names().collect::<Vec<_>>().join(", "));
            return Err(Problem::with_help(format!("the compose file has no service `{service}`"), help));
        };
        let text = format!("`{service}` is not in the compose file, and runs in the current folder without variables");
        let help = "`localhost` with a published port leads to the broker or server, as on your machine";
        self.components.push(Component {
            service: service.to_owned(),
            name: service.to_owned(),
            location: self.start.clone(),
            aliases: Vec::new(),
            port: None,
            role: Role::Service,
            process: Process::of(command, PathBuf::new(), Vec::new()),
            startup: Startup::default(),
            container: None,
            uses_image: false,
            warnings: vec![Message::new(self.start.clone(), text).help(help)],
        });
        Ok(())
    }

    /// The parts of the files that are not applied, and may change a result. The scenario repeats them as comments.
    pub fn warnings(&self) -> Vec<Message> {
        let of_component = |component: &Component| match &component.role {
            Role::LeftOut { matters: false, .. } => Vec::new(),
            Role::LeftOut { reason, .. } => {
                let text = format!("`{}` is left out, because {reason}", component.service);
                vec![Message::new(component.location.clone(), text)]
            }
            _ => [component.warnings.clone(), self.startup_warnings(component)].concat(),
        };
        let mut warnings = self.warnings.clone();
        warnings.extend(self.components.iter().flat_map(of_component));
        warnings.sort();
        warnings.dedup();
        warnings
    }

    /// Each service of the compose file, with what became of it.
    pub fn summary(&self) -> Vec<(String, String)> {
        let brokers = self.cluster.iter().flat_map(|cluster| {
            cluster.services.iter().map(|name| (name.clone(), format!("[cluster], {}", cluster.system.title())))
        });
        let part = |it @ Component { role, process, .. }: &Component| match role {
            Role::OtherServer => "[[server]]".to_owned(),
            Role::Service => {
                let table = if it.startup.is_job { "[[service]], a job" } else { "[[service]]" };
                let command = process.command.as_deref().unwrap_or_default().join(" ");
                if it.uses_image { table.to_owned() } else { format!("{table}, {command}") }
            }
            Role::Init(server) => format!("`init` of {server}"),
            Role::Server(server) => format!("[[server]], {}", server.preset),
            Role::Mail => "[[stub]], smtp".to_owned(),
            Role::Registry => "[[stub]], schema-registry".to_owned(),
            Role::LeftOut { reason, .. } => format!("left out: {reason}"),
        };
        let image =
            |it: &Component| it.image().map(|spec| format!(", from the image {}", spec.image)).unwrap_or_default();
        brokers.chain(self.components.iter().map(|it| (it.service.clone(), part(it) + &image(it)))).collect()
    }

    /// Whether the scenario has a `[[service]]`.
    pub fn has_services(&self) -> bool {
        self.components.iter().any(|it| matches!(it.role, Role::Service))
    }

    /// Whether any `[[service]]` is a program of this machine.
    pub fn has_host_services(&self) -> bool {
        self.components.iter().any(|it| matches!(it.role, Role::Service) && !it.uses_image)
    }

    /// The files that the scenario needs and the caller must write, by their paths from the current folder.
    pub fn files(&self) -> &BTreeMap<PathBuf, String> {
        &self.files
    }

    /// Whether the scenario has neither a broker, nor a server, nor a service.
    pub fn is_empty(&self) -> bool {
        self.cluster.is_none() && !self.components.iter().any(|it| matches!(it.role, Role::Service) || it.is_server())
    }

    /// The text of the scenario. `base` leads from the scenario's folder to the current one. The scenario is invalid
    /// while a command is missing.
    pub fn scenario(&self, name: &str, base: &Path) -> String {
        write::scenario(self, name, base, true)
    }

    /// Like [`Application::scenario`], without the comments that are to be filled in.
    pub fn scenario_without_examples(&self, name: &str, base: &Path) -> String {
        write::scenario(self, name, base, false)
    }
}

/// Quotes a word for a shell. `shlex` would also quote the `=` of an option.
fn quote(word: &str) -> String {
    let is_plain = !word.is_empty() && word.chars().all(|c| c.is_alphanumeric() || "-_=./:,@+".contains(c));
    shlex::try_quote(word).ok().filter(|_| !is_plain).map_or(word.to_owned(), Into::into)
}

impl Process {
    pub(crate) fn of(command: Vec<String>, dir: PathBuf, env: Vec<(String, String)>) -> Process {
        Process {
            command: Ok(command),
            health: Ok(Vec::new()),
            original: Vec::new(),
            dir,
            env,
            volumes: Vec::new(),
            count: 1,
        }
    }
}

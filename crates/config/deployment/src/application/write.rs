//! Writes an application as a commented scenario.

use std::path::Path;

use plan::ServerPreset;
use plan::write::{key, string_array, text};

use super::images::ContainerSpec;
use super::{Application, Component, Process, Role, Server};
use crate::paths::join;
use crate::table::Table;

const USAGE: &str = "\
# Run the faults below:    odradek run THIS-FILE
# Crash it at every step:  odradek sweep THIS-FILE --crash-points
# Try many seeds:          odradek sweep THIS-FILE --seeds 50
# Look up a key:           odradek explain WORD       (service, server, caller, flows, faults, ...)
";

pub(super) fn scenario(application: &Application, name: &str, base: &Path, has_examples: bool) -> String {
    let writer = Writer { application, base, has_examples };
    let mut out = comment(&format!("Runs the services of {} in simulated time.", application.start.file));
    out += USAGE;
    out += &writer.remarks();
    out += &format!("\nschema = 1\nname   = {}\n", text(name));
    out += "intent = \"No accepted request is lost, whichever service, server or broker fails.\"\n";
    let of_cluster = application.cluster.iter().flat_map(|cluster| &cluster.tables);
    out.extend(of_cluster.map(Table::render));
    out.extend(writer.servers().map(|(component, server)| writer.server(component, server).render()));
    let others = application.components.iter().filter(|it| matches!(it.role, Role::OtherServer));
    out.extend(others.map(|component| writer.program("[[server]]", component).render()));
    out.extend(application.components.iter().filter_map(stub).map(|table| table.render()));
    let services = application.components.iter().filter(|it| matches!(it.role, Role::Service));
    out.extend(services.map(|component| writer.program("[[service]]", component).render()));
    out.extend(has_examples.then(|| writer.examples()));
    out += "\n[phases]\nwarmup = \"15s\"\n";
    let chaos = writer.resumed_at() + 15;
    out += &format!(
        "chaos  = \"{chaos}s\"                      # the `at` of a fault counts from the start of this phase\n"
    );
    out += "settle = \"70s\"\n";
    out.extend(writer.faults().iter().map(Table::render));
    out += &if has_examples { writer.flows() } else { "\n[expect]\n".to_owned() };
    let ignored: Vec<String> = application.warnings().iter().filter_map(crate::Message::ignored_entry).collect();
    if !ignored.is_empty() {
        out += &format!("ignored_settings = {}\n", string_array(&ignored));
    }
    out
}

fn comment(line: &str) -> String {
    format!("# {}\n", line.replace(char::is_control, " "))
}

/// A table in which every line is a comment.
fn commented_out(table: &Table) -> String {
    format!("\n{}", table.render().lines().skip(1).map(comment).collect::<String>())
}

fn texts(entries: &[(String, String)]) -> Vec<(String, String)> {
    entries.iter().map(|(name, value)| (key(name), text(value))).collect()
}

fn stub(component: &Component) -> Option<Table> {
    let (preset, fact) = match component.role {
        Role::Mail => ("smtp", Some(text("mailed"))),
        Role::Registry => ("schema-registry", None),
        _ => return None,
    };
    let table = Table::new("[[stub]]", "").text("name", &component.name).text("preset", preset);
    Some(table.optional("port", component.port).list("aliases", &component.aliases).optional("fact", fact))
}

struct Writer<'a> {
    application: &'a Application,
    base: &'a Path,
    has_examples: bool,
}

impl Writer<'_> {
    /// The services that are no jobs.
    fn services(&self) -> impl Iterator<Item = &Component> {
        self.application.components.iter().filter(|it| matches!(it.role, Role::Service) && !it.startup.is_job)
    }

    fn servers(&self) -> impl Iterator<Item = (&Component, &Server)> {
        self.application.components.iter().filter_map(|component| match &component.role {
            Role::Server(server) => Some((component, &**server)),
            _ => None,
        })
    }

    /// The server that gets the example of a query: a database rather than a cache.
    fn queried_server(&self) -> Option<&Component> {
        self.servers().min_by_key(|(_, server)| server.preset == ServerPreset::Redis).map(|(component, _)| component)
    }

    fn path(&self, path: &Path) -> String {
        join(self.base, path).display().to_string()
    }

    fn remarks(&self) -> String {
        let left_out = self.application.components.iter().filter_map(|component| match &component.role {
            Role::LeftOut { reason, matters: false } => {
                Some(format!("`{}` is left out, because {reason}.", component.service))
            }
            _ => None,
        });
        let warnings = self.application.warnings().into_iter().map(|warning| {
            let help = warning.help.map(|help| format!("; {help}")).unwrap_or_default();
            format!("Warning: {}: {}{help}.", warning.location, warning.text)
        });
        let lines: String = left_out.chain(warnings).map(|line| comment(&line)).collect();
        if lines.is_empty() { lines } else { format!("#\n{lines}") }
    }

    fn server(&self, component: &Component, server: &Server) -> Table {
        let remark = format!("this machine's installation, in place of {}", server.image);
        let table = Table::new("[[server]]", if component.uses_image { "" } else { &remark });
        let table = table.text("name", &component.name).text("preset", &server.preset.to_string());
        let table = table.optional("port", component.port.filter(|port| *port != server.preset.port()));
        let table = table.list("aliases", &component.aliases);
        let table = server.account.iter().fold(table, |table, (key, value)| table.text(key, value));
        let table = self.application.with_startup(table.map("settings", &texts(&server.settings)), component);
        let is_job = |job: &&Component| matches!(&job.role, Role::Init(name) if *name == component.service);
        let job = self.application.components.iter().find(is_job).map(|job| &job.process);
        let table = match (component.image(), job.or(server.init_script.as_ref())) {
            (Some(spec), _) => self.container(table, spec).map("env", &texts(&spec.env)),
            (_, Some(Process { command, dir, env, volumes, .. })) => {
                let table = table.text("dir", &self.path(dir)).list("volumes", volumes);
                table.list("init.command", command.as_deref().unwrap_or_default()).map("init.env", &texts(env))
            }
            _ => table.list("init", &server.init_files.iter().map(|file| self.path(file)).collect::<Vec<_>>()),
        };
        let query = match server.preset {
            ServerPreset::Redis => "SMEMBERS orders",
            ServerPreset::MongoDb => r#"{"find": "orders"}"#,
            preset if preset.is_search_engine() => "orders",
            _ => "select id from orders",
        };
        let is_queried = self.has_examples && self.queried_server().is_some_and(|it| it.name == component.name);
        let example = format!("{{ stored = {} }}    # to fill in: at the end, each row is a fact", text(query));
        table.optional("# queries", is_queried.then_some(example))
    }

    /// The table of a service, or of a server without a preset.
    fn program(
        &self,
        header: &str,
        component @ Component { name, aliases, port, process, startup, .. }: &Component,
    ) -> Table {
        let table = Table::new(header, "").text("name", name);
        let table = table.optional("count", (process.count > 1 && !component.is_server()).then_some(process.count));
        let port = port.filter(|_| !startup.is_job);
        let (table, env) = match component.image() {
            Some(spec) => (self.container(table, spec).optional("port", port), &spec.env),
            None => {
                let table = table.list("command", process.command.as_deref().unwrap_or_default());
                let table = table.text("dir", &self.path(&process.dir)).optional("port", port);
                (table.list("volumes", &process.volumes), &process.env)
            }
        };
        self.application.with_startup(table, component).list("aliases", aliases).map("env", &texts(env))
    }

    fn container(&self, table: Table, spec: &ContainerSpec) -> Table {
        let table =
            table.text("image", &spec.image).optional("entrypoint", spec.entrypoint.as_deref().map(string_array));
        let table =
            spec.keys.iter().fold(table.list("command", &spec.command), |table, (key, value)| table.text(key, value));
        let table = table
            .optional("init_process", spec.has_init.then_some(true))
            .optional("grace", spec.grace.as_deref().map(text));
        let dir = spec.volumes.iter().any(|volume| volume.contains(':')).then(|| text(&self.path(Path::new(""))));
        table.optional("dir", dir).list("volumes", &spec.volumes)
    }

    /// The tables that the compose file cannot give, as comments.
    fn examples(&self) -> String {
        let service = Table::new("[[service]]", "to fill in: the compose file starts no program of yours")
            .text("name", "api")
            .value("command", r#"["python", "api.py"]"#)
            .text("dir", &self.path(Path::new("")))
            .value("port", 8080);
        let called = self.services().min_by_key(|it| it.port.is_none());
        let help = match called {
            Some(Component { port: None, .. }) => "to fill in, after giving the service a `port`",
            _ => "to fill in: the requests that start the work",
        };
        let caller = Table::new("[[caller]]", help)
            .text("name", "browser")
            .text("url", &format!("{{url:{}}}/orders", called.map_or("api", |it| &it.name)))
            .text("method", "POST")
            .text("rate", "5/s")
            .text("delay", "10s")
            .value("fields", r#"{ id = "o-{n}" }"#)
            .text("fact", "accepted");
        called.map_or(commented_out(&service), |_| String::new()) + &commented_out(&caller)
    }

    /// The second of chaos at which the killed services work again. A consumer of Kafka waits 45 s for its old session to expire.
    fn resumed_at(&self) -> u32 {
        if self.application.cluster.as_ref().is_some_and(|it| it.system == plan::System::Kafka) { 65 } else { 20 }
    }

    /// A new process would repair a service that an earlier fault has left stuck. So the kill comes first, and then the restart of
    /// the broker, at which many services exit. A consumer that has lost its broker does not use its database, so that fails last.
    fn faults(&self) -> Vec<Table> {
        let fault =
            |comment, at: u32, kind| Table::new("[[fault]]", comment).text("at", &format!("{at}s")).text("kind", kind);
        let names: Vec<String> = self.services().map(|it| it.name.clone()).collect();
        let services = if let [only] = &names[..] { text(only) } else { string_array(&names) };
        let link = |table: Table| table.value("from", &services).text("to", "brokers");
        let (has_services, has_cluster) = (!names.is_empty(), self.application.cluster.is_some());
        let faults = [
            (has_services && has_cluster)
                .then(|| link(fault("cuts the services off from the brokers", 2, "partition")).text("for", "10s")),
            has_services.then(|| {
                let table = fault("kills the service, which loses any work that is only in memory", 9, "kill-client");
                table.value("node", &services).text("down", "3s")
            }),
            // The kernel would deliver the dead process's last requests after the partition.
            (has_services && has_cluster).then(|| {
                link(fault("drops the requests that the killed services had already sent", 10, "reset-connections"))
                    .value("optional", true)
            }),
            has_cluster.then(|| {
                fault("restarts the broker, so that the services must reconnect", self.resumed_at(), "shutdown")
                    .text("node", "broker-1")
                    .text("down", "3s")
            }),
            self.application.components.iter().find(|it| it.is_server()).map(|_| {
                let table = fault(
                    "crashes the servers; \"power-loss\" would also drop unsynced writes",
                    self.resumed_at() + 10,
                    "crash",
                );
                table.text("node", "servers").text("down", "4s")
            }),
        ];
        faults.into_iter().flatten().collect()
    }

    fn flows(&self) -> String {
        let has_mail = self.application.components.iter().any(|it| matches!(it.role, Role::Mail));
        let destination = self.application.cluster.as_ref().map(|cluster| {
            let placeholder = || plan::Terms::of(cluster.system).topic.to_uppercase();
            cluster.destination.clone().unwrap_or_else(placeholder)
        });
        let stored = self.queried_server().map(|_| "fact(stored)".to_owned());
        let mut ends: Vec<String> = stored.into_iter().chain(destination).collect();
        ends.extend(has_mail.then(|| "fact(mailed)".to_owned()));
        let flow =
            |to: &String| comment(&format!("  {{ from = \"fact(accepted)\", to = {}, by = \"id\" }},", text(to)));
        let flows: String = ends.iter().map(flow).collect();
        format!(
            "\n[expect]\n# To fill in. Without flows, nothing checks the services' work.\n# flows = [\n{flows}# ]\n"
        )
    }
}

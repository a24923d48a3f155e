//! Serializes programs, stubs and flows as TOML.

use indexmap::IndexMap;

use super::matching::Per;
use crate::write::{Writer, inline_table, key, quoted, string_array, text};
use crate::{Alias, Flow, Plan, Program, Service, Stub, StubPreset, StubRoute};

impl Writer {
    /// Writes the keys that follow the description of a program's service.
    pub(crate) fn program(&mut self, program: &Program) {
        self.start(program);
        self.texts("env", &program.env);
        self.folders(program);
        self.texts("facts", &program.facts);
        self.key("restart", quoted(program.restart));
        self.key("grace", quoted(program.grace));
        self.optional("port", program.port);
        self.aliases(&program.aliases);
        for (path, hash) in &program.hashes {
            self.key(&format!("hashes.{}", key(path)), text(hash));
        }
    }

    /// Writes the keys that decide how and when a program or a server starts.
    pub(crate) fn start(&mut self, program: &Program) {
        if let Some(it) = &program.container {
            self.key("image", text(&it.image));
            for (name, value) in [
                ("digest", &it.digest),
                ("run_as", &it.run_as),
                ("workdir", &it.workdir),
                ("stop_signal", &it.stop_signal),
            ] {
                self.optional(name, value.as_deref().map(text));
            }
            self.optional("init_process", it.init_process.then_some(true));
            self.optional("recreate", it.recreate.then_some(true));
            self.optional("entrypoint", it.entrypoint.as_deref().map(string_array));
        }
        for (name, words) in
            [("command", &program.command), ("health", &program.health), ("depends_on", &program.depends_on)]
        {
            self.optional(name, (!words.is_empty()).then(|| string_array(words)));
        }
        self.optional("job", program.is_job.then_some(true));
    }

    /// Writes the keys that decide which files a program or a server sees and changes.
    pub(crate) fn folders(&mut self, program: &Program) {
        self.key("dir", text(&program.dir));
        self.optional("shared_folders", program.shared_folders.as_deref().map(string_array));
        let volume = |(target, source): (&String, &Option<String>)| {
            source.as_ref().map_or_else(|| target.clone(), |source| format!("{source}:{target}"))
        };
        let volumes: Vec<String> = program.volumes.iter().map(volume).collect();
        self.optional("volumes", (!volumes.is_empty()).then(|| string_array(&volumes)));
    }

    pub(crate) fn service(&mut self, plan: &Plan, service: &Service) {
        self.header("[[service]]");
        self.key("name", text(&service.name));
        self.key("count", service.count);
        self.program(plan.program(&service.name).expect("every service has a program"));
    }

    pub(crate) fn aliases(&mut self, aliases: &[Alias]) {
        let texts: Vec<String> = aliases.iter().map(Alias::to_string).collect();
        self.optional("aliases", (!texts.is_empty()).then(|| string_array(&texts)));
    }

    pub(crate) fn texts(&mut self, name: &str, texts: &IndexMap<String, String>) {
        let parts: Vec<String> = texts.iter().map(|(name, value)| format!("{} = {}", key(name), text(value))).collect();
        self.optional(name, (!parts.is_empty()).then(|| inline_table(&parts)));
    }

    pub(crate) fn stub(&mut self, stub: &Stub) {
        self.header("[[stub]]");
        self.key("name", text(&stub.name));
        self.key("port", stub.port);
        self.aliases(&stub.aliases);
        self.optional("tls", stub.tls.then_some(true));
        self.optional("preset", stub.preset.as_ref().map(|preset| text(preset.name())));
        match &stub.preset {
            None => self.key("routes", rows(stub.routes.iter().map(route))),
            Some(StubPreset::SchemaRegistry) => {}
            Some(StubPreset::Smtp { fact, latency }) => {
                self.key("fact", text(fact));
                self.key("latency", quoted(latency));
            }
        }
    }

    pub(crate) fn flows(&mut self, flows: &[Flow]) {
        self.optional("flows", (!flows.is_empty()).then(|| rows(flows.iter().map(flow))));
    }
}

fn route(route: &StubRoute) -> String {
    let method = route.method.iter().map(|method| format!("method = {}", text(method)));
    let parts = [
        format!("path = {}", text(&route.path)),
        format!("status = {}", route.status),
        format!("body = {}", text(&route.body)),
        format!("latency = {}", quoted(route.latency)),
        format!("fact = {}", text(&route.fact)),
    ];
    let accepted = route.accepted.map(|accepted| format!("accepted = {accepted}"));
    inline_table(&method.chain(parts).chain(accepted).collect::<Vec<_>>())
}

fn flow(flow: &Flow) -> String {
    let (from, by, times) = (quoted(&flow.from), flow.by_to_toml(), quoted(flow.times));
    let to = match flow.alternatives.is_empty() {
        true => quoted(&flow.to),
        false => string_array(&flow.destinations().map(ToString::to_string).collect::<Vec<_>>()),
    };
    let filters = flow.where_to_toml().map(|filters| format!(", where = {filters}")).unwrap_or_default();
    let within = flow.within.map(|within| format!(", within = {}", quoted(within))).unwrap_or_default();
    let order = flow.order.as_ref().map(|order| format!(", order = {}", text(&order.to_string()))).unwrap_or_default();
    let per = if flow.per == Per::Input { String::new() } else { format!(", per = {}", quoted(flow.per)) };
    let outputs: String = flow.output_keys().map(|key| format!(", {key}")).collect();
    format!("{{ from = {from}, to = {to}, by = {by}, times = {times}{per}{order}{within}{filters}{outputs} }}")
}

/// An array with one element on each line.
fn rows(elements: impl Iterator<Item = String>) -> String {
    format!("[\n{}]", elements.map(|element| format!("  {element},\n")).collect::<String>())
}

//! Serializes servers as TOML.

use indexmap::IndexMap;

use crate::write::{Writer, inline_table, key, quoted, string_array, text};
use crate::{Query, Server, ServerInit, ServerReady};

impl Writer {
    pub(crate) fn server(&mut self, server: &Server) {
        let program = &server.program;
        self.header("[[server]]");
        self.key("name", text(&server.name));
        self.optional("preset", server.preset.map(quoted));
        self.start(program);
        self.optional("path", server.path.as_deref().map(text));
        self.key("port", server.port);
        self.aliases(&server.aliases);
        self.optional("ready", server.ready.as_ref().map(ready));
        for (name, value) in [("user", &server.user), ("password", &server.password), ("database", &server.database)] {
            self.optional(name, (!value.is_empty()).then(|| text(value)));
        }
        self.optional("settings", table(&server.settings, |value| text(value)));
        self.optional("env", table(&program.env, |value| text(value)));
        self.folders(program);
        self.optional("init", server.init.as_ref().map(init));
        self.optional("queries", table(&server.queries, query));
        self.optional("checks", table(&server.checks, query));
        self.optional("facts", table(&program.facts, |value| text(value)));
        self.key("restart", quoted(program.restart));
        self.key("grace", quoted(program.grace));
        for (path, hash) in &program.hashes {
            self.key(&format!("hashes.{}", key(path)), text(hash));
        }
    }
}

/// An inline table, or `None` if it would be empty.
fn table<T>(entries: &IndexMap<String, T>, write: impl Fn(&T) -> String) -> Option<String> {
    let parts: Vec<String> = entries.iter().map(|(name, value)| format!("{} = {}", key(name), write(value))).collect();
    (!parts.is_empty()).then(|| inline_table(&parts))
}

fn ready(ready: &ServerReady) -> String {
    match ready {
        ServerReady::Port(port) => port.to_string(),
        ServerReady::Output(pattern) => text(pattern),
    }
}

fn init(init: &ServerInit) -> String {
    match init {
        ServerInit::Files(files) => string_array(files),
        ServerInit::Command { command, env } => {
            let env = table(env, |value| text(value)).map(|env| format!(", env = {env}")).unwrap_or_default();
            format!("{{ command = {}{env} }}", string_array(command))
        }
    }
}

fn query(query: &Query) -> String {
    match query {
        Query::Text(statement) => text(statement),
        Query::InDatabase { database, text: statement } => {
            format!("{{ database = {}, query = {} }}", text(database), text(statement))
        }
        Query::Command(command) => string_array(command),
    }
}

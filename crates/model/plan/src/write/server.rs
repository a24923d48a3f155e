//! Writes `[[server]]`.

use indexmap::IndexMap;

use super::program::{alias_texts, write_folders, write_start};
use crate::keys::{ToToml, Writer};
use crate::tables::program::process;
use crate::tables::server::keys;
use crate::values::toml::{key, quoted, string_array, table_unless_empty, text};
use crate::{Query, Server, ServerInit, ServerReady};

pub(super) fn write(out: &mut Writer, server: &Server) {
    let program = &server.program;
    out.header("server");
    out.key(keys::NAME, &server.name);
    out.literal(keys::PRESET, server.preset.map(quoted));
    write_start(out, program);
    out.optional(keys::PATH, server.path.as_ref());
    out.key(process::PORT, &server.port);
    out.key(process::ALIASES, &alias_texts(&server.aliases));
    out.literal(keys::READY, server.ready.as_ref().map(ready));
    out.key(keys::USER, &server.user);
    out.key(keys::PASSWORD, &server.password);
    out.key(keys::DATABASE, &server.database);
    out.key(keys::SETTINGS, &server.settings);
    out.key(process::ENV, &program.env);
    write_folders(out, program);
    out.literal(keys::INIT, server.init.as_ref().map(init));
    out.literal(keys::QUERIES, queries(&server.queries));
    out.literal(keys::CHECKS, queries(&server.checks));
    out.fields(server);
    out.key(process::FACTS, &program.facts);
    out.key(process::RESTART, &program.restart);
    out.fields(program);
    out.dotted(process::HASHES, &program.hashes);
}

fn queries(queries: &IndexMap<String, Query>) -> Option<String> {
    table_unless_empty(queries.iter().map(|(name, value)| format!("{} = {}", key(name), query(value))))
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
        ServerInit::Command { command, env } if env.is_empty() => format!("{{ command = {} }}", command.to_toml()),
        ServerInit::Command { command, env } => {
            format!("{{ command = {}, env = {} }}", command.to_toml(), env.to_toml())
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

//! Writes `[[server]]`.

use indexmap::IndexMap;

use super::program::{write_rest, write_start, write_surroundings};
use crate::keys::{ToToml, Writer, table};
use crate::tables::program::process;
use crate::tables::server::keys;
use crate::values::toml::{quoted, text};
use crate::{Query, Server, ServerInit, ServerPreset, ServerReady};

pub(super) fn write(out: &mut Writer, server: &Server) {
    out.header("server");
    out.keys(server, &[keys::NAME, keys::PRESET]);
    write_start(out, &server.program);
    out.keys(server, &[keys::PATH]);
    out.key(process::PORT, &Some(server.port));
    out.key(process::ALIASES, &server.aliases);
    out.fields_except(server, &[keys::INIT, keys::QUERIES, keys::CHECKS]);
    write_surroundings(out, &server.program);
    out.fields(server);
    write_rest(out, &server.program);
}

impl ToToml for ServerPreset {
    fn to_toml(&self) -> String {
        quoted(self)
    }
}

impl ToToml for ServerReady {
    fn to_toml(&self) -> String {
        match self {
            ServerReady::Port(port) => port.to_string(),
            ServerReady::Output(pattern) => text(pattern),
        }
    }
}

impl ToToml for ServerInit {
    fn to_toml(&self) -> String {
        match self {
            ServerInit::Files(files) => files.to_toml(),
            ServerInit::Command { command, env } if env.is_empty() => format!("{{ command = {} }}", command.to_toml()),
            ServerInit::Command { command, env } => {
                format!("{{ command = {}, env = {} }}", command.to_toml(), env.to_toml())
            }
        }
    }
}

impl ToToml for Query {
    fn to_toml(&self) -> String {
        match self {
            Query::Text(statement) => text(statement),
            Query::InDatabase { database, text: statement } => {
                format!("{{ database = {}, query = {} }}", text(database), text(statement))
            }
            Query::Command(command) => command.to_toml(),
        }
    }
}

impl ToToml for IndexMap<String, Query> {
    fn to_toml(&self) -> String {
        table(self)
    }
}

//! Reads the keys of `[[server]]`.

pub(super) mod queries;

use indexmap::IndexMap;
use plan::keys::TypedKey;
use plan::tables::container;
use plan::tables::program::process;
use plan::tables::server::keys;
use plan::{Problem, Server, ServerInit, ServerPreset, ServerReady, limits};

use super::fields::ReadKey;
use super::program::{check_env, check_text, command, dependencies, process};
use super::reader::Reader;
use crate::names::rules::{check_name, check_selectable};
use crate::syntax::document::{Item, Node};
use crate::syntax::overrides;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::{Read, Spanned, one_of};

/// The keys that have a meaning only with `preset`.
const PRESET_KEYS: [&str; 5] =
    [keys::PATH.name(), keys::USER.name(), keys::PASSWORD.name(), keys::DATABASE.name(), keys::SETTINGS.name()];

/// Declares the names of the servers, which the placeholders of any table may use. [`servers`] reports their errors.
pub(crate) fn declare(reader: &mut Reader, document: &Item) {
    let names = document.elements("server").iter().filter_map(|server| server.get(keys::NAME.name())?.text());
    reader.names.servers.extend(names.map(str::to_owned));
}

/// Reads the servers, after the services and stubs whose names they must not have.
pub(crate) fn servers(reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Vec<Server> {
    let tables = root.limited_tables("server", "servers", limits::SERVERS, &mut reader.report);
    let mut servers: Vec<Server> = Vec::new();
    for mut table in tables {
        let server = server(reader, &mut table, is_plan);
        if let Some(Spanned { value, span }) = table.given(keys::NAME, &server.name) {
            let result = check_host_name(reader, &value, &servers);
            reader.report.check(span, result);
            reader.record_location(format!("server.{value}"), span);
        }
        servers.push(server);
        table.finish(&mut reader.report);
    }
    dependencies::check(reader, &servers);
    servers
}

fn check_host_name(reader: &Reader, name: &str, earlier: &[Server]) -> Result<(), Problem> {
    check_name(name)?;
    check_selectable(reader.names.dialect, name)?;
    let is_taken = |name: &str| reader.names.stubs.contains(name) || reader.names.clients.contains_key(name);
    if name == "localhost" || name == Server::GROUP || !name.starts_with(|c: char| c.is_ascii_alphabetic()) {
        Err(Problem::with_help(format!("a server cannot be named `{name}`"), "choose a name such as \"db\""))
    } else if name.contains(|c: char| c.is_ascii_uppercase()) {
        let help = format!("write \"{}\"", name.to_ascii_lowercase());
        Err(Problem::with_help("a server's name is a host name, and must be in lower case", help))
    } else if earlier.iter().any(|server| server.name == name) {
        Err(Problem::new(format!("duplicate server `{name}`")))
    } else if is_taken(name) {
        Err(Problem::new(format!("`{name}` is the name of a service or a stub too")))
    } else if is_taken(Server::GROUP) {
        Err(Problem::with_help("`servers` selects all servers", "rename the service or the stub that has this name"))
    } else {
        Ok(())
    }
}

fn server(reader: &mut Reader, table: &mut Table<'_>, is_plan: bool) -> Server {
    // The valid settings depend on the preset.
    table.take(keys::SETTINGS);
    let mut server: Server = reader.section(table);
    check_preset(reader, table);
    if table.is_program() && !table.has(process::PORT) && !table.has(keys::PRESET) {
        let problem =
            Problem::with_help("`port` is missing in [[server]]", "write the port on which the server listens");
        reader.report.error(table.span, problem);
    }
    server.program = process(reader, table, server.name.clone(), "server");
    server.port = server.program.port.take().or(server.preset.map(ServerPreset::port)).unwrap_or_default();
    server.aliases = std::mem::take(&mut server.program.aliases);
    for (key, other) in
        [(keys::PATH.name(), container::keys::IMAGE.name()), (process::HEALTH.name(), keys::READY.name())]
    {
        if table.has(key) && table.has(other) {
            reader.report.error(
                table.key_span(key),
                Problem::with_help(format!("`{key}` and `{other}` exclude each other"), "remove one"),
            );
        }
    }
    let path = server.path.as_deref().unwrap_or_default();
    server.path = text(reader, table, keys::PATH.name(), path);
    // A stored plan that names a data folder must still open, and changes only a copy of it.
    let preset = if is_plan || server.program.container.is_some() { None } else { server.preset };
    server.settings = settings(reader, table, preset);
    account(reader, table, &mut server);
    server
}

/// Checks that the server has a preset or a command, and only the keys of that.
fn check_preset(reader: &mut Reader, table: &Table<'_>) {
    if table.has(keys::PRESET) {
        if table.has(process::COMMAND) && !table.has(container::keys::IMAGE) {
            let help = "remove one; `path` selects the installation of a preset, and `settings` configures it";
            let problem = Problem::with_help("`preset` and `command` exclude each other", help);
            reader.report.error(table.key_span(process::COMMAND), problem);
        }
    } else if table.is_program() {
        for key in PRESET_KEYS.into_iter().filter(|key| table.has(*key)) {
            let help = "a server with a `command` gets its configuration from its arguments or from `env`";
            reader.report.error(table.key_span(key), Problem::with_help(format!("`{key}` requires `preset`"), help));
        }
    } else {
        let help = "write a `preset` such as \"postgres\", or the `command` or `image` of any server";
        reader.report.error(table.span, Problem::with_help("a server needs `preset` or `command`", help));
    }
}

impl Read for ServerPreset {
    const EXPECTED: &'static str = "a preset such as \"postgres\"";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let synonym = match item.text() {
            Some("postgresql") => "postgres",
            Some("mariadb") => "mysql",
            Some("valkey") => "redis",
            Some("mongo") => "mongodb",
            Some("elastic") => "elasticsearch",
            _ => return one_of(item, "preset", ServerPreset::ALL, report),
        };
        let message = format!("unknown preset `{}`", item.text().unwrap_or_default());
        report.check(item.span, Err(Problem::with_help(message, format!("write \"{synonym}\", which runs it"))))
    }
}

impl Read for ServerReady {
    const EXPECTED: &'static str = "a port or a regular expression";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        report.check(item.span, ready(item))
    }
}

fn ready(item: &Item) -> Result<ServerReady, Problem> {
    let help = "write a port such as 4222, or a regular expression for a line of output, such as 'Server is ready'";
    match &item.node {
        Node::Integer(port @ 1..=0xffff) => Ok(ServerReady::Port(*port as u16)),
        Node::Text(pattern) if pattern.len() > limits::PATTERN_BYTES => {
            Err(Problem::new(format!("a regular expression must have at most {} bytes", limits::PATTERN_BYTES)))
        }
        Node::Text(pattern) if !pattern.is_empty() => match regex_lite::Regex::new(pattern) {
            Ok(_) => Ok(ServerReady::Output(pattern.clone())),
            Err(error) => Err(Problem::with_help(format!("the regular expression is invalid: {error}"), help)),
        },
        _ => Err(Problem::with_help("`ready` is neither a port nor a regular expression", help)),
    }
}

/// Checks a text on one line. An empty one is the same as none.
fn text(reader: &mut Reader, table: &Table<'_>, key: &'static str, value: &str) -> Option<String> {
    table.check(key, check_line(key, value), &mut reader.report);
    if value.is_empty() { None } else { Some(value.to_owned()) }
}

pub(super) fn check_line(key: &str, text: &str) -> Result<(), Problem> {
    if text.contains(char::is_control) {
        Err(Problem::new(format!("`{key}` cannot contain a line break or another control character")))
    } else if text.len() > limits::ARGUMENT_BYTES {
        Err(Problem::new(format!("`{key}` must have at most {} bytes", limits::ARGUMENT_BYTES)))
    } else {
        Ok(())
    }
}

/// Checks `user`, `password` and `database`, and gives them the defaults of the preset or the image.
fn account(reader: &mut Reader, table: &Table<'_>, server: &mut Server) {
    let [user, password, database] =
        [(keys::USER, &server.user), (keys::PASSWORD, &server.password), (keys::DATABASE, &server.database)]
            .map(|(key, value)| text(reader, table, key.name(), value));
    let Some(preset) = server.preset else { return };
    if preset.is_search_engine() {
        // A plan names the default database.
        let other_database = database.as_ref().filter(|name| *name != preset.database(""));
        for (key, value) in
            [(keys::USER, user.as_ref()), (keys::PASSWORD, password.as_ref()), (keys::DATABASE, other_database)]
        {
            if value.is_some() {
                let help = "remove it; the server accepts any login, and a query names its index";
                reader.report.error(table.key_span(key), Problem::with_help(format!("{preset} has no `{key}`"), help));
            }
        }
    }
    let program = &server.program;
    let of_image = |is_default_user| {
        preset
            .account_variables(is_default_user)
            .map(|name| program.container.as_ref().and(program.env.get(name?)).cloned())
    };
    server.user = user.or(of_image(false)[0].take()).unwrap_or_else(|| preset.user().to_owned());
    let [_, image_password, image_database] = of_image(server.user == preset.user());
    server.password = password.or(image_password).unwrap_or_default();
    server.database = database.or(image_database).unwrap_or_else(|| preset.database(&server.user).to_owned());
    reader.report.check(table.value_span(keys::DATABASE), check_database(Some(preset), &server.database));
    if preset == ServerPreset::MongoDb && server.user.is_empty() != server.password.is_empty() {
        let problem = Problem::new("MongoDB needs both `user` and `password`, or neither");
        reader.report.error(table.value_span(keys::USER), problem);
    }
}

pub(super) fn check_database(preset: Option<ServerPreset>, name: &str) -> Result<(), Problem> {
    if name.is_empty() {
        Err(Problem::new("`database` is empty"))
    } else if preset == Some(ServerPreset::Redis) && name.parse::<u16>().is_err() {
        Err(Problem::new("a database of Redis is a number, such as \"0\""))
    } else {
        Ok(())
    }
}

/// Whether a setting moves a preset's data out of the folder that `init` prepares.
fn moves_data(preset: ServerPreset, name: &str, value: &str) -> bool {
    match (preset, name.to_ascii_lowercase().replace('-', "_").trim_start_matches("loose_")) {
        (ServerPreset::Postgres, "data_directory")
        | (ServerPreset::MySql, "datadir")
        | (ServerPreset::Redis, "dir")
        | (ServerPreset::OpenSearch | ServerPreset::Elasticsearch, "path.data")
        | (ServerPreset::MongoDb, "dbpath" | "storage.dbpath") => true,
        // These paths are relative to the data folder.
        (
            ServerPreset::MySql,
            "innodb_data_home_dir" | "innodb_log_group_home_dir" | "innodb_undo_directory" | "aria_log_dir_path",
        ) => value.starts_with('/') || value.starts_with(".."),
        _ => false,
    }
}

fn settings(reader: &mut Reader, table: &mut Table<'_>, preset: Option<ServerPreset>) -> IndexMap<String, String> {
    let Some(settings) = table.table(keys::SETTINGS, &mut reader.report) else { return IndexMap::new() };
    let read = |(name, span, item): (String, _, &Item)| {
        let is_name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
        if !name.starts_with(|c: char| c.is_ascii_alphabetic()) || !name.chars().all(is_name) {
            let help = "write the name of the server's option without its leading dashes";
            reader.report.error(span, Problem::with_help(format!("`{name}` is not the name of a setting"), help));
        }
        if preset.is_some_and(|preset| moves_data(preset, &name, item.text().unwrap_or_default())) {
            let help = "remove it; each run has a data folder of its own, which `init` can fill";
            reader
                .report
                .error(span, Problem::with_help(format!("`{name}` cannot be set: it names a data folder"), help));
        }
        let value = match &item.node {
            Node::Text(text) => check_line(&name, text).map(|()| text.clone()),
            Node::Array(_) | Node::Table(_) | Node::Datetime => {
                Err(Problem::new(format!("`{name}` must be a text, a number or a boolean, not {}", item.type_name())))
            }
            _ => Ok(crate::syntax::document::to_toml(item)),
        };
        Some((name, reader.report.check(item.span, value)?))
    };
    overrides::flatten(settings.all()).into_iter().filter_map(read).collect()
}

impl ReadKey for Option<ServerInit> {
    fn read_key(reader: &mut Reader, table: &mut Table<'_>, _: &TypedKey<Self>, item: &Item) -> Option<Self> {
        Some(init(reader, table, item))
    }
}

fn init(reader: &mut Reader, table: &Table<'_>, item: &Item) -> Option<ServerInit> {
    let help = "write a list of files, such as [\"schema.sql\"], or { command = [\"alembic\", \"upgrade\", \"head\"] }";
    let problem = match &item.node {
        Node::Table(_) => return init_command(reader, item),
        Node::Array(files) if files.is_empty() => return None,
        Node::Array(_) if table.has(keys::PRESET) => {
            let files = Vec::<Spanned<String>>::read(item, &mut reader.report)?;
            for Spanned { value, span } in &files {
                let result = if value.is_empty() { Err(Problem::new("the path is empty")) } else { check_text(value) };
                reader.report.check(*span, result);
            }
            return Some(ServerInit::Files(files.into_iter().map(|file| file.value).collect()));
        }
        Node::Array(_) => Problem::with_help(
            "a server without a `preset` cannot run files",
            "write init = { command = [...] } with a program that connects to the server",
        ),
        _ => Problem::with_help(format!("`init` must be a list or a table, not {}", item.type_name()), help),
    };
    reader.report.check(item.span, Err(problem))
}

fn init_command(reader: &mut Reader, item: &Item) -> Option<ServerInit> {
    let mut table = Table::open(item, "`init`", &mut reader.report)?;
    let words = match table.entry("command") {
        Some(entry) => command(reader, &entry.item),
        None => reader.report.check(table.span, Err(Problem::new("`command` is missing in `init`"))),
    };
    let env = table.value(process::ENV, &mut reader.report);
    check_env(reader, &mut table);
    table.finish(&mut reader.report);
    Some(ServerInit::Command { command: words?, env })
}

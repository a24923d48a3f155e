//! Reads the account, the settings and the init scripts of a database, as its official image or Bitnami's takes them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use plan::ServerPreset::{self, ClickHouse, Elasticsearch, MongoDb, MySql, OpenSearch, Postgres, Redis};

use super::Inspected;
use super::roles::Kind;
use crate::Message;
use crate::application::{Process, Server};
use crate::formats::compose::mounts::Source;
use crate::formats::compose::service::Service;
use crate::formats::compose::source::folder;
use crate::formats::compose::variable::Style;
use crate::formats::compose::variables::UNKNOWN;

const INIT_FOLDER: &str = "/docker-entrypoint-initdb.d";
/// The ends of the names of variables that change nothing in a scenario.
const HARMLESS_VARIABLES: [&str; 8] = [
    "_EMPTY_PASSWORD",
    "_HOST",
    "_HOSTNAME",
    "_HOST_AUTH_METHOD",
    "_ROOT_PASSWORD",
    "_SKIP_TZINFO",
    "_AUTO_UPGRADE",
    "_SET_KEY",
];
/// The settings for addresses, folders and logins, which a preset chooses itself.
const OWN_SETTINGS: &str =
    "listen_addresses bind bind-address bind_address bind_ip bind_ip_all protected-mode dir datadir
    data_directory dbpath auth noauth default-authentication-plugin default_authentication_plugin mysql-native-password";

/// The names by which an image is configured. Of several variables, the first that is set counts.
struct Product {
    programs: &'static [&'static str],
    prefixes: &'static [&'static str],
    /// Pairs of variables for a user and its password. An empty name stands for the preset's default user.
    accounts: &'static [(&'static str, &'static str)],
    databases: &'static [&'static str],
    ports: &'static [&'static str],
    /// The extension of the init scripts that the preset runs; empty if it runs none of the image's.
    script: &'static str,
}

fn product(preset: ServerPreset) -> Product {
    match preset {
        Postgres => Product {
            programs: &["postgres"],
            prefixes: &["POSTGRES"],
            accounts: &[
                ("POSTGRES_USER", "POSTGRES_PASSWORD"),
                ("POSTGRESQL_USERNAME", "POSTGRESQL_PASSWORD"),
                ("", "POSTGRES_PASSWORD"),
                ("", "POSTGRESQL_PASSWORD"),
            ],
            databases: &["POSTGRES_DB", "POSTGRESQL_DATABASE"],
            ports: &["PGPORT", "POSTGRESQL_PORT_NUMBER"],
            script: "sql",
        },
        MySql => Product {
            programs: &["mysqld", "mariadbd"],
            prefixes: &["MYSQL_", "MARIADB_"],
            accounts: &[
                ("MARIADB_USER", "MARIADB_PASSWORD"),
                ("MYSQL_USER", "MYSQL_PASSWORD"),
                ("", "MARIADB_ROOT_PASSWORD"),
                ("", "MYSQL_ROOT_PASSWORD"),
            ],
            databases: &["MARIADB_DATABASE", "MYSQL_DATABASE"],
            ports: &["MYSQL_TCP_PORT", "MYSQL_PORT_NUMBER", "MARIADB_PORT_NUMBER"],
            script: "sql",
        },
        MongoDb => Product {
            programs: &["mongod"],
            prefixes: &["MONGO"],
            accounts: &[
                ("MONGO_INITDB_ROOT_USERNAME", "MONGO_INITDB_ROOT_PASSWORD"),
                ("MONGODB_INITDB_ROOT_USERNAME", "MONGODB_INITDB_ROOT_PASSWORD"),
                ("MONGODB_USERNAME", "MONGODB_PASSWORD"),
                ("MONGODB_ROOT_USER", "MONGODB_ROOT_PASSWORD"),
                ("", "MONGODB_ROOT_PASSWORD"),
            ],
            databases: &["MONGO_INITDB_DATABASE", "MONGODB_INITDB_DATABASE", "MONGODB_DATABASE"],
            ports: &["MONGODB_PORT_NUMBER"],
            script: "",
        },
        OpenSearch | Elasticsearch => Product {
            programs: &["opensearch", "elasticsearch", "eswrapper"],
            prefixes: &[],
            accounts: &[],
            databases: &[],
            ports: &["http.port"],
            script: "",
        },
        ClickHouse => Product {
            programs: &["clickhouse-server"],
            prefixes: &["CLICKHOUSE_"],
            accounts: &[
                ("CLICKHOUSE_USER", "CLICKHOUSE_PASSWORD"),
                ("CLICKHOUSE_ADMIN_USER", "CLICKHOUSE_ADMIN_PASSWORD"),
                ("", "CLICKHOUSE_PASSWORD"),
            ],
            databases: &["CLICKHOUSE_DB"],
            ports: &["CLICKHOUSE_HTTP_PORT"],
            script: "sql",
        },
        _ => Product {
            programs: &["redis-server", "valkey-server"],
            prefixes: &["REDIS_", "VALKEY_"],
            accounts: &[("", "REDIS_PASSWORD"), ("", "VALKEY_PASSWORD")],
            databases: &[],
            ports: &["REDIS_PORT_NUMBER", "VALKEY_PORT_NUMBER"],
            script: "",
        },
    }
}

/// The arguments of the server; `None` if the container runs something else.
fn arguments(preset: ServerPreset, service: &Service) -> Option<Vec<String>> {
    let lines = [&service.entrypoint, &service.command].into_iter().flatten();
    let mut words: Vec<String> = lines.flat_map(|line| line.words.clone()).collect();
    if words.first().is_none_or(|first| first.starts_with('-') || first.ends_with(".conf") || first.ends_with("run.sh"))
    {
        return Some(words.into_iter().filter(|word| !word.ends_with("run.sh")).collect());
    }
    if let [_, option, script] = &words[..]
        && option == "-c"
        && words[0].ends_with("sh")
    {
        let is_start = |part: &&str| {
            part.split_whitespace().take(3).any(|word| is_program(preset, word) || word.contains("entrypoint"))
        };
        words = shlex::split(script.replace("\\\n", " ").split(['&', ';', '\n']).find(is_start)?)?;
    }
    // The image's entry script starts the server if it gets only options.
    let is_script =
        |index: usize| words[index].contains("entrypoint") && words.get(index + 1).is_none_or(|it| it.starts_with('-'));
    let start = (0..words.len().min(3)).find(|index| is_program(preset, &words[*index]) || is_script(*index))?;
    // `psql -h postgres` names the server as an argument.
    words[..start].iter().all(|word| word == "exec" || word.contains("entrypoint")).then(|| words.split_off(start + 1))
}

fn is_program(preset: ServerPreset, word: &str) -> bool {
    product(preset).programs.contains(&word.rsplit('/').next().unwrap_or(word))
}

/// The kind of a service that has the image of a database.
pub(super) fn kind(preset: ServerPreset, service: &Service) -> Kind {
    let mut modes = service.environment.iter().filter(|(name, _)| name.contains("REPLICA") && name.ends_with("_MODE"));
    let is_replica = modes.any(|(_, mode)| !matches!(&*mode.text.value, "master" | "primary"))
        || ["--replicaof", "--slaveof", "--sentinel"].iter().any(|option| service.mentions(option));
    match arguments(preset, service) {
        _ if is_replica => Kind::NeedsImage("it is a replica, and a [[server]] has one node"),
        Some(_) => Kind::Server(preset),
        None => Kind::NeedsImage("its command does not start the database; do its work in a server's `init`"),
    }
}

/// Reads a database and its port.
pub(super) fn read(
    preset: ServerPreset,
    inspected: &Inspected<'_>,
    all: &[Inspected<'_>],
    warnings: &mut Vec<Message>,
) -> (Server, u16) {
    let Inspected { service, files, .. } = inspected;
    let (product, image) = (product(preset), files.base_image.replace(UNKNOWN, "?"));
    let is_bitnami = image.contains("bitnami");
    let mut variables = Variables { inspected, used: BTreeSet::new(), warnings };
    let (mut user, mut password) = (None, None);
    // The official image of Redis reads no variable.
    for (user_name, password_name) in product.accounts.iter().filter(|_| preset != Redis || is_bitnami) {
        let given = variables.get(user_name);
        if user.is_none() && password.is_none() && (given.is_some() || user_name.is_empty()) {
            (user, password) = (given, variables.get(password_name));
        }
    }
    if preset == MongoDb && password.is_some() {
        user.get_or_insert("root".to_owned());
    }
    let database = product.databases.iter().find_map(|name| variables.get(name));
    let mut port = product.ports.iter().find_map(|name| variables.get(name));
    let mut settings = Vec::new();
    if preset == MongoDb && variables.get("MONGODB_REPLICA_SET_MODE").is_some() {
        let name = variables.get("MONGODB_REPLICA_SET_NAME").unwrap_or("replicaset".to_owned());
        settings.push(("replSet".to_owned(), name));
    }
    variables.warn_of_others(product.prefixes);
    if preset == Redis && is_bitnami {
        settings.push(("appendonly".to_owned(), "yes".to_owned()));
    }
    if preset == Postgres && image.contains("debezium/") {
        settings.push(("wal_level".to_owned(), "logical".to_owned()));
    }
    let location = service.command.as_ref().map_or(&service.location, |line| &line.location);
    for (name, value) in options(preset, &arguments(preset, service).unwrap_or_default()) {
        // A shell expands the container's variables.
        let variable = value.strip_prefix('$').map(|name| name.trim_matches(['{', '}']));
        let value = variable.and_then(|name| service.environment.get(name)).map_or(value, |it| it.text.value.clone());
        let is_name =
            name.starts_with(|first: char| first.is_ascii_alphabetic()) && !name.contains(['/', ' ', UNKNOWN]);
        let is_plain = !value.starts_with(['/', '$']) && !value.contains(UNKNOWN) && !value.contains(char::is_control);
        match &*name {
            _ if OWN_SETTINGS.split_whitespace().any(|own| own == name) => {}
            _ if !is_name || !is_plain || name == "cluster-enabled" => {
                let shown = if name.is_empty() { &value } else { &name };
                let text = format!("the argument `{shown}` of `{}` is not applied", service.name);
                warnings.push(
                    Message::new(location.clone(), text).help("write what matters in `settings`").about_setting(&name),
                );
            }
            "port" => port = Some(value),
            // Redis adds the points of a repeated `save`.
            "save" if !value.is_empty() && settings.iter().any(|(earlier, _)| *earlier == name) => {
                settings
                    .iter_mut()
                    .filter(|(earlier, _)| *earlier == name)
                    .for_each(|(_, points)| *points = format!("{points} {value}").trim().into());
            }
            "requirepass" => password = Some(value),
            _ => {
                settings.retain(|(earlier, _)| *earlier != name);
                settings.push((name, value));
            }
        }
    }
    warnings.extend(other_account(preset, user.as_deref(), service, all));
    warnings.extend(configuration_files(service));
    let account = [("user", user), ("password", password), ("database", database)];
    let account = account.into_iter().filter_map(|(key, value)| Some((key, value?))).collect();
    let port = port.and_then(|port| port.parse().ok()).filter(|port| *port > 0).unwrap_or(preset.port());
    let mut server = Server { preset, image, account, settings, init_files: Vec::new(), init_script: None };
    read_scripts(&mut server, port, inspected, warnings);
    (server, port)
}

/// Reads the variables of a container and its image, and remembers which.
struct Variables<'a> {
    inspected: &'a Inspected<'a>,
    used: BTreeSet<&'static str>,
    warnings: &'a mut Vec<Message>,
}

impl Variables<'_> {
    fn get(&mut self, name: &'static str) -> Option<String> {
        self.used.insert(name);
        let value = match self.inspected.service.environment.get(name) {
            Some(variable) if variable.text.value.contains(UNKNOWN) => {
                self.warnings.extend(variable.text.resolved().err());
                None
            }
            Some(variable) => Some(&variable.text.value),
            None => self.inspected.files.image.env.get(name),
        };
        value.filter(|value| !value.is_empty()).cloned()
    }

    /// An `env_file` often has the variables of the clients too, so only `environment` counts.
    fn warn_of_others(&mut self, prefixes: &[&str]) {
        let service = self.inspected.service;
        for (name, variable) in service.environment.iter().filter(|(_, variable)| variable.style != Style::File) {
            let is_harmless = self.used.contains(&**name) || HARMLESS_VARIABLES.iter().any(|end| name.ends_with(end));
            if !is_harmless && prefixes.iter().any(|prefix| name.starts_with(prefix)) {
                let text = format!("the variable {name} of `{}` is not applied", service.name);
                self.warnings.push(Message::new(variable.text.location.clone(), text).about_setting(name));
            }
        }
    }
}

/// The options of a command line with their values. A word that is no option has an empty name.
fn options(preset: ServerPreset, arguments: &[String]) -> Vec<(String, String)> {
    // A list in a compose file often has an option and its value in one item.
    let split = |word: &String| match word.starts_with('-') {
        true => word.splitn(2, ' ').map(str::to_owned).collect(),
        false => vec![word.clone()],
    };
    let (mut words, mut options) = (arguments.iter().flat_map(split).peekable(), Vec::new());
    while let Some(word) = words.next() {
        let option = match word.as_str() {
            "-c" if preset == Postgres => words.next().unwrap_or_default(),
            "-p" if preset == Postgres => format!("port={}", words.next().unwrap_or_default()),
            "--setParameter" => format!("setParameter.{}", words.next().unwrap_or_default()),
            _ if word.starts_with("--") || preset == Postgres && word.starts_with("-c") => word[2..].to_owned(),
            _ => format!("={word}"),
        };
        let (name, value) = match option.split_once('=') {
            Some((name, value)) => (name, value.to_owned()),
            None => {
                let values: Vec<String> =
                    std::iter::from_fn(|| words.next_if(|next| !next.starts_with("--"))).collect();
                (&*option, if values.is_empty() { "true".to_owned() } else { values.join(" ") })
            }
        };
        options.push((if preset == Postgres { name.replace('-', "_") } else { name.to_owned() }, value));
    }
    options
}

/// Warns if a program logs in as root, while the server's one account is another.
fn other_account(
    preset: ServerPreset,
    user: Option<&str>,
    service: &Service,
    all: &[Inspected<'_>],
) -> Option<Message> {
    let user = user.filter(|user| preset == MySql && *user != "root")?;
    let programs = all.iter().filter(|other| other.kind == Kind::Program);
    let mut variables = programs.flat_map(|other| &other.service.environment);
    let is_root = |name: &str, value: &str| name.contains("USER") && value == "root" || value.contains("//root:");
    let (_, variable) = variables.find(|(name, variable)| is_root(name, &variable.text.value))?;
    let text = format!("this variable names the user root, but `{}` has the account `{user}`", service.name);
    Some(Message::new(variable.text.location.clone(), text).help("change `user` and `password` of the server"))
}

fn configuration_files(service: &Service) -> impl Iterator<Item = Message> {
    let is_configuration = |target: &Path| {
        target.extension().is_some_and(|it| it == "conf" || it == "cnf")
            || ["/etc/mysql", "/etc/postgresql", "/usr/local/etc"].iter().any(|folder| target.starts_with(folder))
    };
    let mounts = service.mounts.by_target.iter().filter(|(_, mount)| matches!(mount.source, Source::Bind(_)));
    mounts.filter(move |(target, _)| is_configuration(target)).map(|(target, mount)| {
        let text = format!("the configuration in {} is not read", target.display());
        Message::new(mount.location.clone(), text)
            .help("write what matters in `settings`")
            .ignoring(Message::UNREAD_SETTINGS)
    })
}

/// The image runs the scripts in the order of their names.
fn read_scripts(server: &mut Server, port: u16, inspected: &Inspected<'_>, warnings: &mut Vec<Message>) {
    let Inspected { service, files, .. } = inspected;
    let mounts = service.mounts.by_target.iter().filter(|(target, _)| target.starts_with(INIT_FOLDER));
    for (_, mount) in mounts {
        if let Source::Bind(source) = &mount.source
            && files.machine.entry(source).is_none()
        {
            let text = format!("{} does not exist, so `{}` starts without it", source.display(), service.name);
            warnings.push(Message::new(mount.location.clone(), text));
        }
    }
    let has_extension = |name: &str, extension: &str| name.rsplit_once('.').is_some_and(|(_, it)| it == extension);
    let mut scripts: Vec<(String, PathBuf)> = files.files_in(Path::new(INIT_FOLDER));
    scripts.retain(|(name, _)| ["sql", "js", "sh", "gz", "xz", "zst"].iter().any(|it| has_extension(name, it)));
    if let [(name, script)] = &scripts[..]
        && has_extension(name, "sh")
        && server.preset == Postgres
    {
        server.init_script = Some(psql_script(server, port, service, script));
        return;
    }
    for (name, script) in scripts {
        if has_extension(&name, product(server.preset).script) {
            server.init_files.push(script);
        } else {
            let text = format!("the init script {} of `{}` is not run", script.display(), service.name);
            warnings
                .push(Message::new(service.location.clone(), text).help("put its statements into a file of `init`"));
        }
    }
}

/// Runs a shell script outside the server, with the variables by which `psql` finds it.
fn psql_script(server: &Server, port: u16, service: &Service, script: &Path) -> Process {
    let given = |key: &str| server.account.iter().find(|(name, _)| *name == key).map(|(_, value)| value.as_str());
    let user = given("user").unwrap_or(Postgres.user());
    let (database, password, port) = (given("database").unwrap_or(user), given("password"), port.to_string());
    let mut env: std::collections::BTreeMap<&str, &str> = [
        ("PGHOST", &*service.name),
        ("PGPORT", &*port),
        ("PGUSER", user),
        ("PGDATABASE", database),
        ("POSTGRES_USER", user),
        ("POSTGRES_DB", database),
    ]
    .into();
    env.extend(password.map(|password| ("PGPASSWORD", password)));
    env.extend(
        service.environment.iter().map(|(name, it)| (&**name, &*it.text.value)).filter(|it| !it.1.contains(UNKNOWN)),
    );
    let command = vec!["bash".to_owned(), script.file_name().unwrap_or_default().display().to_string()];
    Process::of(command, folder(script), env.into_iter().map(|(name, value)| (name.into(), value.into())).collect())
}

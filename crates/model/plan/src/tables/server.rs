//! Models the real servers that run beside the user's services, such as a database.

use std::fmt;

use indexmap::IndexMap;
use strings::percent_encode;

use super::endpoint::Endpoint;
use crate::keys::{Section, declare_keys};
use crate::{Alias, Program};

declare_keys! {
    /// An unmodified server on one node, which starts before the cluster and stops after the final read.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Server {
        /// The process. Its `service` is the server's name, and with an installed preset its `command` is empty.
        pub program: Program = Program::blank(),
        /// The TCP port.
        pub port: u16,
        /// The other host names.
        pub aliases: Vec<Alias>,
    }

    /// The keys of the table, besides those of a process and a container.
    pub mod keys {
        /// The name of the node, which is also its host name.
        NAME("name", example = r#""db""#): String, required => name;
        /// The product: `postgres`, `mysql` (also MariaDB), `redis` (also Valkey), `mongodb`, `opensearch`,
        /// `elasticsearch` or `clickhouse`. Odradek finds its installation, and knows its command line.
        PRESET("preset", example = r#""postgres""#): Option<ServerPreset> = None => preset;
        /// The executable of a preset, or the folder of its installation; default: the first in PATH, CONDA_PREFIX or
        /// Debian's folders.
        PATH("path", example = r#""/usr/lib/postgresql/15""#): Option<String> = None => path;
        /// The sign that the server responds: a port on which it listens, or a regular expression for a line of its
        /// output. Default: the preset's sign, or else `port`.
        READY("ready", example = "'Server is ready'"): Option<ServerReady> = None => ready;
        /// The account that a preset creates, with all privileges; default: `postgres`, `root` for MySQL, `default`
        /// for ClickHouse, and otherwise none.
        USER("user", example = r#""shop""#): String = String::new() => user;
        /// The account's password; default: none is required.
        PASSWORD("password", example = r#""secret""#): String = String::new() => password;
        /// The database that a preset creates; default: the user's name for PostgreSQL, `0` for Redis, `default` for
        /// ClickHouse, and otherwise `test`.
        DATABASE("database", example = r#""shop""#): String = String::new() => database;
        /// Settings of a preset, with the server's own names and values. The server reports those that it does not
        /// know.
        SETTINGS("settings", example = r#"{ synchronous_commit = "off" }"#):
            IndexMap<String, String> = IndexMap::new() => settings;
        /// Prepares the data before the run: a list of files in the preset's language, or `{ command = [...], env = {
        /// ... } }` for a program that connects to the server. The result is cached.
        INIT("init", example = r#"["schema.sql"]"#): Option<ServerInit> = None => init;
        /// Queries that run at the end. Each row is a fact with the query's name, whose fields are the columns. A query
        /// is a statement in the preset's language, `{ database = "NAME", query = "..." }` for one in another database,
        /// or a command whose lines are the rows.
        QUERIES("queries", example = r#"{ stored = "select id from orders" }"#):
            IndexMap<String, Query> = IndexMap::new() => queries;
        /// Queries that run at the end, and must return no row. A row is the violation `query/NAME`.
        CHECKS("checks", example = r#"{ negative = "select * from accounts where balance < 0" }"#):
            IndexMap<String, Query> = IndexMap::new() => checks;
    }
}

/// A product that a [`Server`] can be without a `command`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerPreset {
    /// PostgreSQL.
    Postgres,
    /// MariaDB or MySQL.
    MySql,
    /// Redis or Valkey.
    Redis,
    /// MongoDB.
    MongoDb,
    /// OpenSearch.
    OpenSearch,
    /// Elasticsearch.
    Elasticsearch,
    /// ClickHouse.
    ClickHouse,
}

/// The sign that a [`Server`] responds to requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerReady {
    /// The server listens on this port.
    Port(u16),
    /// A line of the server's output matches this regular expression.
    Output(String),
}

/// The preparation of a [`Server`]'s data.
#[derive(Clone, Debug, PartialEq)]
pub enum ServerInit {
    /// Files in the preset's language, which run in this order. The paths are relative to the server's `dir`.
    Files(Vec<String>),
    /// A program that connects to the server, and runs in the server's `dir`.
    Command {
        /// The program and its arguments, with placeholders.
        command: Vec<String>,
        /// The environment variables in addition to the default ones, with placeholders.
        env: IndexMap<String, String>,
    },
}

/// A read of a [`Server`]'s data at the end of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Query {
    /// A statement in the preset's language.
    Text(String),
    /// A statement that runs in another database than the server's `database`.
    InDatabase {
        /// The name of the database.
        database: String,
        /// The statement, in the preset's language.
        text: String,
    },
    /// A program and its arguments, with placeholders. Each line of its standard output is a row.
    Command(Vec<String>),
}

impl Query {
    /// The name of a check's violations in `expect.violation` and `expect.allow`. A signature continues with `/NAME`.
    pub const SLUG: &'static str = "query";
}

impl ServerPreset {
    /// The first four presets with their names. [`ServerPreset::ALL`] has every one.
    pub const NAMES: [(&'static str, ServerPreset); 4] =
        [ServerPreset::ALL[0], ServerPreset::ALL[1], ServerPreset::ALL[2], ServerPreset::ALL[3]];

    /// Every preset with its name.
    pub const ALL: &'static [(&'static str, ServerPreset)] = &[
        ("postgres", ServerPreset::Postgres),
        ("mysql", ServerPreset::MySql),
        ("redis", ServerPreset::Redis),
        ("mongodb", ServerPreset::MongoDb),
        ("opensearch", ServerPreset::OpenSearch),
        ("elasticsearch", ServerPreset::Elasticsearch),
        ("clickhouse", ServerPreset::ClickHouse),
    ];

    /// Whether the product is OpenSearch or Elasticsearch, which have one API, and neither accounts nor databases here.
    pub fn is_search_engine(self) -> bool {
        matches!(self, ServerPreset::OpenSearch | ServerPreset::Elasticsearch)
    }

    /// The product's usual port.
    pub fn port(self) -> u16 {
        match self {
            ServerPreset::Postgres => 5432,
            ServerPreset::MySql => 3306,
            ServerPreset::Redis => 6379,
            ServerPreset::MongoDb => 27017,
            ServerPreset::OpenSearch | ServerPreset::Elasticsearch => 9200,
            ServerPreset::ClickHouse => 8123,
        }
    }

    /// The default of [`Server::user`], as in the product's container image.
    pub fn user(self) -> &'static str {
        match self {
            ServerPreset::Postgres => "postgres",
            ServerPreset::MySql => "root",
            ServerPreset::ClickHouse => "default",
            ServerPreset::Redis | ServerPreset::MongoDb | ServerPreset::OpenSearch | ServerPreset::Elasticsearch => "",
        }
    }

    /// The default of [`Server::database`].
    pub fn database(self, user: &str) -> &str {
        match self {
            ServerPreset::Postgres => user,
            ServerPreset::MySql | ServerPreset::MongoDb => "test",
            ServerPreset::Redis => "0",
            ServerPreset::OpenSearch | ServerPreset::Elasticsearch | ServerPreset::ClickHouse => "default",
        }
    }

    /// The variables from which the product's image takes the user, the password and the database.
    pub fn account_variables(self, is_default_user: bool) -> [Option<&'static str>; 3] {
        match self {
            ServerPreset::Postgres => ["POSTGRES_USER", "POSTGRES_PASSWORD", "POSTGRES_DB"].map(Some),
            ServerPreset::MySql if is_default_user => [None, Some("MYSQL_ROOT_PASSWORD"), Some("MYSQL_DATABASE")],
            ServerPreset::MySql => ["MYSQL_USER", "MYSQL_PASSWORD", "MYSQL_DATABASE"].map(Some),
            ServerPreset::ClickHouse => ["CLICKHOUSE_USER", "CLICKHOUSE_PASSWORD", "CLICKHOUSE_DB"].map(Some),
            ServerPreset::Redis | ServerPreset::MongoDb | ServerPreset::OpenSearch | ServerPreset::Elasticsearch => {
                [None; 3]
            }
        }
    }

    fn scheme(self) -> &'static str {
        match self {
            ServerPreset::Postgres => "postgresql",
            other => ServerPreset::ALL[other as usize].0,
        }
    }
}

impl fmt::Display for ServerPreset {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(ServerPreset::ALL[*self as usize].0)
    }
}

impl Server {
    /// The selector for all servers.
    pub const GROUP: &'static str = "servers";

    /// A server that runs `program` under the name of its service. The other fields are empty.
    pub fn new(program: Program, preset: Option<ServerPreset>, port: u16) -> Server {
        Server { name: program.service.clone(), preset, program, port, ..Server::blank() }
    }

    pub(crate) fn endpoint(&self) -> Endpoint {
        let endpoint = Endpoint::http(&self.name, &self.aliases, Some(self.port), vec![self.name.clone()]);
        Endpoint { url: Some(self.url()), jdbc: self.jdbc_url(), ..endpoint }
    }

    /// The value of `{url:NAME}`: with a preset, the URL that its client libraries take.
    fn url(&self) -> String {
        let Server { name, port, .. } = self;
        let preset = match self.preset {
            None | Some(ServerPreset::OpenSearch | ServerPreset::Elasticsearch | ServerPreset::ClickHouse) => {
                return format!("http://{name}:{port}");
            }
            Some(preset) => preset,
        };
        let account = match (percent_encode(&self.user), percent_encode(&self.password)) {
            (user, password) if !password.is_empty() => format!("{user}:{password}@"),
            (user, _) if !user.is_empty() => format!("{user}@"),
            _ => String::new(),
        };
        format!("{}://{account}{name}:{port}/{}", preset.scheme(), percent_encode(&self.database))
    }

    /// The value of `{jdbc:NAME}`, if the server speaks SQL.
    fn jdbc_url(&self) -> Option<String> {
        let preset = self
            .preset
            .filter(|it| matches!(it, ServerPreset::Postgres | ServerPreset::MySql | ServerPreset::ClickHouse))?;
        let [user, password, database] = [&self.user, &self.password, &self.database].map(percent_encode);
        let password = if password.is_empty() { password } else { format!("&password={password}") };
        Some(format!("jdbc:{}://{}:{}/{database}?user={user}{password}", preset.scheme(), self.name, self.port))
    }
}

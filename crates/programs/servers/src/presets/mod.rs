//! Defines the knowledge that Odradek has of a kind of server. Each preset is one module.

mod clickhouse;
mod mongodb;
mod mysql;
mod postgres;
mod redis;
mod redis_keys;
mod search;
mod search_query;

use host::BoxFuture;
use indexmap::IndexMap;
use plan::{Server, ServerPreset, StoredTable};

use crate::client::Client;
use crate::installation::{Installation, Product};

/// The name of a preset's data folder in its working folder. MySQL does not look for its files in a hidden one.
pub const DATA: &str = "odradek-data";

/// The shell command with which a database's client keeps its session open.
const WAIT_FOR_EVER: &str = "sleep 31536000";

/// A step that may fail with the server's or the client's own error.
pub type Step<'a, T> = BoxFuture<'a, Result<T, plan::Problem>>;

/// One installed server. The methods are listed in the order in which they are called.
pub trait Preset {
    /// Creates the folder [`DATA`], before the server has ever run.
    fn create<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()>;

    /// The server's command line, in which nothing is a placeholder.
    fn command(&self) -> Vec<String>;

    /// Instead of the two methods above: the arguments that follow the command of the server's image.
    fn container_arguments(&self) -> Vec<String>;

    /// The regular expression for the line of output with which the server reports that it is ready.
    fn ready(&self) -> &'static str;

    /// Creates the account and the database in the running server, as far as [`Preset::create`] has not.
    fn configure<'a>(&'a self, _client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async { Ok(()) })
    }

    /// Runs a file of `init`. The file at `path` has the content `text`, in UTF-8 and with LF.
    fn run_file<'a>(&'a self, client: &'a dyn Client, path: &'a str, text: &'a str) -> Step<'a, ()>;

    /// Stores the results of `init` that a shutdown would not.
    fn save<'a>(&'a self, _client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async { Ok(()) })
    }

    /// Returns the rows of a query, each as the id of a fact.
    fn query<'a>(&'a self, client: &'a dyn Client, database: &'a str, text: &'a str) -> Step<'a, Vec<String>>;

    /// Like [`Preset::query`] for a check, which holds without rows. So it must not take a table that is missing for an empty one.
    fn check<'a>(&'a self, client: &'a dyn Client, database: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        self.query(client, database, text)
    }

    /// Returns the rows of each query. A preset that starts a client for a query starts only one for all.
    fn query_all<'a>(
        &'a self,
        client: &'a dyn Client,
        database: &'a str,
        texts: &'a [String],
    ) -> Step<'a, Vec<Vec<String>>> {
        Box::pin(async move {
            let mut results = Vec::new();
            for text in texts {
                results.push(self.query(client, database, text).await?);
            }
            Ok(results)
        })
    }

    /// Lists the tables of all databases, except those of the product itself.
    fn tables<'a>(&'a self, client: &'a dyn Client) -> Step<'a, Vec<StoredTable>>;

    /// Locks all tables in a session that never ends by itself. `None` if the product has no such locks.
    fn lock_tables<'a>(&'a self, _client: &'a dyn Client) -> Option<Step<'a, ()>> {
        None
    }

    /// The signal at which the server shuts down without waiting for its clients.
    fn stop_signal(&self) -> tracer::Input {
        tracer::Input::Terminate
    }
}

/// The names by which the installation of a preset is found.
pub fn product(preset: ServerPreset) -> &'static Product {
    match preset {
        ServerPreset::Postgres => &postgres::PRODUCT,
        ServerPreset::MySql => &mysql::PRODUCT,
        ServerPreset::Redis => &redis::PRODUCT,
        ServerPreset::MongoDb => &mongodb::PRODUCT,
        ServerPreset::OpenSearch => &search::OPENSEARCH.product,
        ServerPreset::Elasticsearch => &search::ELASTICSEARCH.product,
        ServerPreset::ClickHouse => &clickhouse::PRODUCT,
    }
}

/// Creates the preset for one server.
pub fn new(preset: ServerPreset, server: Server, installation: Installation) -> Box<dyn Preset> {
    match preset {
        ServerPreset::Postgres => Box::new(postgres::Postgres { server, installation }),
        ServerPreset::MySql => Box::new(mysql::MySql { server, installation }),
        ServerPreset::Redis => Box::new(redis::Redis { server, installation }),
        ServerPreset::MongoDb => Box::new(mongodb::MongoDb { server, installation }),
        ServerPreset::OpenSearch => Box::new(search::Search { server, installation, engine: &search::OPENSEARCH }),
        ServerPreset::Elasticsearch => {
            Box::new(search::Search { server, installation, engine: &search::ELASTICSEARCH })
        }
        ServerPreset::ClickHouse => Box::new(clickhouse::ClickHouse { server, installation }),
    }
}

/// The variables with which the product's official image creates the server's account, except those that the scenario sets.
pub fn container_variables(server: &Server) -> Vec<(String, String)> {
    let Some(preset) = server.preset else { return Vec::new() };
    let Server { user, password, database, .. } = server;
    let account = preset.account_variables(user == preset.user()).into_iter().zip([user, password, database]);
    let required = match (preset, password.as_str()) {
        (ServerPreset::Postgres, "") => Some(("POSTGRES_HOST_AUTH_METHOD", "trust")),
        (ServerPreset::MySql, "") => Some(("MYSQL_ALLOW_EMPTY_PASSWORD", "1")),
        (ServerPreset::MySql, password) => Some(("MYSQL_ROOT_PASSWORD", password)),
        // Without it, the image's account `default` accepts only local clients.
        (ServerPreset::ClickHouse, "") => Some(("CLICKHOUSE_SKIP_USER_SETUP", "1")),
        _ => None,
    };
    let of_settings = search::container_variables(preset, server);
    let is_set = |name: &str| server.program.env.keys().any(|key| key.strip_suffix("_FILE").unwrap_or(key) == name);
    let variables =
        account.filter_map(|(name, value)| Some((name?, value.as_str()))).chain(required).chain(of_settings);
    variables
        .filter(|(name, value)| !value.is_empty() && !is_set(name))
        .map(|(name, value)| (name.into(), value.into()))
        .collect()
}

/// The settings as `--NAME=VALUE`.
fn long_options(defaults: &[(&str, &str)], server: &Server) -> Vec<String> {
    settings(defaults, server).into_iter().map(|(name, value)| format!("--{name}={value}")).collect()
}

/// `--port=PORT` for a container, unless that is the product's usual port.
fn port_option(server: &Server) -> Option<String> {
    server.preset.filter(|preset| preset.port() != server.port).map(|_| format!("--port={}", server.port))
}

/// The path of [`DATA`] as the server sees it.
fn data_path() -> String {
    format!("{}/{DATA}", tracer::WORKING_DIRECTORY)
}

/// The preset's own settings, followed or replaced by the scenario's.
fn settings<'a>(defaults: &[(&'a str, &'a str)], server: &'a Server) -> IndexMap<&'a str, &'a str> {
    let given = server.settings.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    defaults.iter().copied().chain(given).collect()
}

fn words(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// Converts rows with the columns `database` and `identifier`.
fn sql_tables(rows: &[String]) -> Vec<StoredTable> {
    let tables = rows.iter().flat_map(|row| serde_json::from_str::<StoredTable>(row));
    tables.map(|table| StoredTable { query: format!("select * from {}", table.identifier), ..table }).collect()
}

/// An SQL statement as the table `odradek_query`. The line break ends a comment.
fn subquery(statement: &str) -> String {
    format!("({}\n) as odradek_query", statement.trim().trim_end_matches(';'))
}

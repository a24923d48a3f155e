//! Runs ClickHouse, which is queried over HTTP. `clickhouse-client` runs the files of `init`, since a request has only one statement.

use plan::{Problem, Server, StoredTable};
use strings::percent_encode;

use super::{Client, DATA, Installation, Preset, Product, Step, data_path, words};

pub static PRODUCT: Product = Product {
    title: "ClickHouse",
    executables: &["clickhouse-server"],
    versions: None,
    debian: Some("clickhouse-server clickhouse-client"),
    conda: None,
};

/// The port of the native protocol.
const NATIVE_PORT: u16 = 9000;
/// The beginning of a setting of the MergeTree engines. Any other is one of the account's profile.
const OF_ENGINE: &str = "merge_tree.";
/// A table that merges its rows shows the result only with FINAL. A view, and a table that reads from elsewhere, stores nothing.
const TABLES: &str = "select database, concat('`', name, '`') as identifier, \
    concat('select * from `', name, '`', if(match(engine, '(Replacing|Collapsing|Summing)MergeTree'), ' final', '')) as query \
    from system.tables where lower(database) not in ('system', 'information_schema') \
    and match(engine, 'MergeTree$|Log$|^Memory$') and name not like '.%' order by database, name";

pub struct ClickHouse {
    pub server: Server,
    pub installation: Installation,
}

fn element(name: &str, value: &str) -> String {
    format!("<{name}>{}</{name}>", value.replace('&', "&amp;").replace('<', "&lt;"))
}

impl ClickHouse {
    /// The configuration, which also has the account. Every version accepts the root element `yandex`.
    fn config(&self) -> String {
        let Server { port, user, password, settings, .. } = &self.server;
        let mut of_engine = String::new();
        let mut of_profile = String::new();
        for (name, value) in settings {
            match name.strip_prefix(OF_ENGINE) {
                Some(name) => of_engine += &element(name, value),
                None => of_profile += &element(name, value),
            }
        }
        let account = "<networks><ip>0.0.0.0/0</ip></networks><profile>default</profile><quota>default</quota>";
        format!(
            "<yandex>\n<logger><level>information</level><console>1</console></logger>\n<listen_host>0.0.0.0</listen_host>\n\
             <http_port>{port}</http_port>\n<tcp_port>{NATIVE_PORT}</tcp_port>\n<path>{}/</path>\n<timezone>UTC</timezone>\n\
             <mark_cache_size>16777216</mark_cache_size>\n<merge_tree>{of_engine}</merge_tree>\n\
             <profiles><default>{of_profile}</default></profiles>\n<quotas><default/></quotas>\n\
             <users><{user}>{}{account}</{user}></users>\n</yandex>\n",
            data_path(),
            element("password", password),
        )
    }

    async fn execute(&self, client: &dyn Client, database: &str, statement: &str) -> Result<String, Problem> {
        let [user, password, database] = [&self.server.user, &self.server.password, database].map(percent_encode);
        // Without `wait_end_of_query`, an error may follow a status of 200.
        let target = format!(
            "/?user={user}&password={password}&database={database}&default_format=JSONEachRow\
             &output_format_json_quote_64bit_integers=0&wait_end_of_query=1"
        );
        crate::http::send(client, "POST", &target, "", statement).await
    }
}

impl Preset for ClickHouse {
    fn create<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move {
            let is_name = |character: char| character.is_ascii_alphanumeric() || matches!(character, '_' | '-');
            if !self.server.user.starts_with(char::is_alphabetic) || !self.server.user.chars().all(is_name) {
                return Err("`user` must begin with a letter, and have only letters, digits, `_` and `-`".into());
            }
            client.create_folder(DATA)?;
            client.write(&format!("{DATA}/config.xml"), &self.config())
        })
    }

    fn command(&self) -> Vec<String> {
        // Without the variable, newer versions run below a process that restarts them.
        let config = format!("--config-file={}/config.xml", data_path());
        words(&["env", "CLICKHOUSE_WATCHDOG_ENABLE=0", &self.installation.executable(), &config])
    }

    /// The image writes its log only to files.
    fn container_arguments(&self) -> Vec<String> {
        words(&["--", "--logger.console=1", "--logger.level=information", &format!("--http_port={}", self.server.port)])
    }

    fn ready(&self) -> &'static str {
        "Ready for connections"
    }

    fn configure<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move {
            if self.server.program.container.is_some() && !self.server.settings.is_empty() {
                return Err(
                    "an image of ClickHouse takes no `settings`; mount them in /etc/clickhouse-server with `volumes`"
                        .into(),
                );
            }
            let name = self.server.database.replace('\\', "\\\\").replace('`', "\\`");
            self.execute(client, "default", &format!("create database if not exists `{name}`")).await.map(drop)
        })
    }

    fn run_file<'a>(&'a self, client: &'a dyn Client, path: &'a str, _: &'a str) -> Step<'a, ()> {
        Box::pin(async move {
            let Server { name, user, password, database, .. } = &self.server;
            let mut command = vec![self.installation.tool(&["clickhouse-client"])?];
            command.extend(words(&["--multiquery", "--host", name, "--user", user, "--database", database]));
            if !password.is_empty() {
                command.push(format!("--password={password}"));
            }
            client.run_with_input(command, &[], path).await.map(drop)
        })
    }

    fn query<'a>(&'a self, client: &'a dyn Client, database: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        Box::pin(async move { Ok(self.execute(client, database, text).await?.lines().map(str::to_owned).collect()) })
    }

    fn tables<'a>(&'a self, client: &'a dyn Client) -> Step<'a, Vec<StoredTable>> {
        Box::pin(async move {
            let rows = self.query(client, "default", TABLES).await?;
            rows.iter().map(|row| serde_json::from_str(row).map_err(|error| error.to_string().into())).collect()
        })
    }
}

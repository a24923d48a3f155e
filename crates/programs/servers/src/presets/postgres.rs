//! Runs PostgreSQL, with `initdb` and `psql`.

use plan::{Problem, Server, StoredTable};

use super::{Client, DATA, Installation, Preset, Product, Step, data_path, long_options, port_option, subquery, words};

pub static PRODUCT: Product = Product {
    title: "PostgreSQL",
    executables: &["postgres"],
    versions: Some("/usr/lib/postgresql"),
    debian: Some("postgresql"),
    conda: Some("postgresql"),
};

/// The database that `initdb` creates.
const FIRST_DATABASE: &str = "postgres";
/// Segments of 1 MiB keep the initial data small. `initdb` scales the WAL's sizes with them, so these are set to their defaults.
const DEFAULTS: [(&str, &str); 5] = [
    ("listen_addresses", "0.0.0.0"),
    ("unix_socket_directories", ""),
    ("shared_buffers", "16MB"),
    ("min_wal_size", "80MB"),
    ("max_wal_size", "1GB"),
];
/// The settings that would send the log elsewhere, with the values that keep it on standard error. The log shows that the server is ready.
const LOG_SETTINGS: [(&str, &str); 2] = [("logging_collector", "off"), ("log_destination", "stderr")];
const OTHER_DATABASES: &str = "select datname from pg_database \
                               where datallowconn and not datistemplate and datname <> current_database() order by 1";
/// The line that `psql` prints between the rows of two queries. A row is a JSON object.
const SEPARATOR: &str = "next";
/// The objects of `initdb` have ids below 16384.
const TABLES: &str = "select current_database() as database, oid::regclass::text as identifier from pg_class \
                      where oid >= 16384 and relkind in ('r', 'p') and relpersistence <> 't' and not relispartition order by 2";
/// Takes the lock of `ALTER TABLE`. It gives up and begins again if it must wait, so that it causes no deadlock and is not the victim of one.
const LOCK_TABLES: &str = "set local statement_timeout = 0; set local idle_in_transaction_session_timeout = 0; do $$ declare names text; begin \
    select string_agg(oid::regclass::text, ', ') into names from pg_class where oid >= 16384 and relkind in ('r', 'p') and relpersistence <> 't'; \
    while names is not null loop begin execute 'lock table ' || names || ' nowait'; exit; \
    exception when lock_not_available then perform pg_sleep(0.05); end; end loop; end $$";

pub struct Postgres {
    pub server: Server,
    pub installation: Installation,
}

impl Postgres {
    async fn psql(&self, client: &dyn Client, database: &str, input: &[&str]) -> Result<String, Problem> {
        let Server { name, port, user, password, .. } = &self.server;
        let (psql, port) = (self.installation.tool(&["psql"])?, port.to_string());
        let options =
            ["--no-psqlrc", "--no-password", "--quiet", "--no-align", "--tuples-only", "--set=ON_ERROR_STOP=1"];
        let env = [
            ("PGHOST", name.as_str()),
            ("PGPORT", &port),
            ("PGUSER", user),
            ("PGPASSWORD", password),
            ("PGDATABASE", database),
            ("PGCLIENTENCODING", "UTF8"),
            ("PGGSSENCMODE", "disable"),
        ];
        client.run([vec![psql], words(&options), words(input)].concat(), &env).await
    }
}

/// A statement that returns each row of a query as one line of JSON.
fn select_as_json(query: &str) -> String {
    // A column of the type `json` keeps the line breaks between its tokens.
    let row = "translate(row_to_json(odradek_query)::text, chr(10) || chr(13), '  ')";
    format!("select {row} from\n{}", subquery(query))
}

/// The options that undo those of [`LOG_SETTINGS`] which these arguments set. The last value of a setting applies.
fn log_options<'a>(arguments: impl Iterator<Item = &'a String>) -> Vec<String> {
    let given = arguments.map(|it| it.to_ascii_lowercase().replace('-', "_")).collect::<Vec<_>>().join(" ");
    let undone = LOG_SETTINGS.iter().filter(|(name, _)| given.contains(&format!("{name}=")));
    undone.map(|(name, value)| format!("--{name}={value}")).collect()
}

impl Preset for Postgres {
    fn create<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move {
            let Server { user, password, .. } = &self.server;
            let method = if password.is_empty() { "trust" } else { "scram-sha-256" };
            let mut command = vec![self.installation.tool(&["initdb"])?, format!("--pgdata={}", data_path())];
            command.extend([format!("--username={user}"), format!("--auth={method}")]);
            command.extend(words(&["--encoding=UTF8", "--locale=C.UTF-8", "--wal-segsize=1", "--no-sync"]));
            if !password.is_empty() {
                command.push(format!("--pwfile={}", client.write_temporary("password", password)?));
            }
            client.run(command, &[]).await?;
            let rules = format!("host all all all {method}\nhost replication all all {method}\n");
            client.write(&format!("{DATA}/pg_hba.conf"), &rules)
        })
    }

    fn command(&self) -> Vec<String> {
        let options = long_options(&DEFAULTS, &self.server);
        let port = format!("--port={}", self.server.port);
        let log = log_options(options.iter());
        [vec![self.installation.executable(), "-D".into(), data_path(), port], options, log].concat()
    }

    fn container_arguments(&self) -> Vec<String> {
        let options = long_options(&[], &self.server);
        let log = log_options(self.server.program.command.iter().chain(&options));
        port_option(&self.server).into_iter().chain(options).chain(log).collect()
    }

    fn ready(&self) -> &'static str {
        "database system is ready to accept"
    }

    fn configure<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move {
            if self.server.database != FIRST_DATABASE && self.server.program.container.is_none() {
                let statement = format!("create database \"{}\"", self.server.database.replace('"', "\"\""));
                self.psql(client, FIRST_DATABASE, &["--command", &statement]).await?;
            }
            Ok(())
        })
    }

    fn run_file<'a>(&'a self, client: &'a dyn Client, path: &'a str, _: &'a str) -> Step<'a, ()> {
        Box::pin(async move { self.psql(client, &self.server.database, &["--file", path]).await.map(drop) })
    }

    fn tables<'a>(&'a self, client: &'a dyn Client) -> Step<'a, Vec<StoredTable>> {
        Box::pin(async move {
            let first = [OTHER_DATABASES, TABLES].map(str::to_owned);
            let results = self.query_all(client, &self.server.database, &first).await?;
            let mut tables = super::sql_tables(&results[1]);
            for row in &results[0] {
                let row: serde_json::Value = serde_json::from_str(row).map_err(|error| error.to_string())?;
                let database = row["datname"].as_str().unwrap_or_default();
                tables.extend(super::sql_tables(&self.query(client, database, TABLES).await?));
            }
            Ok(tables)
        })
    }

    fn query<'a>(&'a self, client: &'a dyn Client, database: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        Box::pin(async move {
            let output = self.psql(client, database, &["--command", &select_as_json(text)]).await?;
            Ok(output.lines().map(str::to_owned).collect())
        })
    }

    fn query_all<'a>(
        &'a self,
        client: &'a dyn Client,
        database: &'a str,
        texts: &'a [String],
    ) -> Step<'a, Vec<Vec<String>>> {
        Box::pin(async move {
            let statements: Vec<String> = texts.iter().map(|text| select_as_json(text) + ";\n").collect();
            let path = client.write_temporary("queries.sql", &statements.join(&format!("\\echo {SEPARATOR}\n")))?;
            let output = self.psql(client, database, &["--file", &path]).await?;
            let lines: Vec<String> = output.lines().map(str::to_owned).collect();
            Ok(lines.split(|line| line == SEPARATOR).map(<[String]>::to_vec).collect())
        })
    }

    fn lock_tables<'a>(&'a self, client: &'a dyn Client) -> Option<Step<'a, ()>> {
        Some(Box::pin(async move {
            let wait = format!("\\! {}", super::WAIT_FOR_EVER);
            let input = ["--command", "begin", "--command", LOCK_TABLES, "--command", &wait];
            self.psql(client, &self.server.database, &input).await.map(drop)
        }))
    }

    /// At SIGTERM, PostgreSQL waits until all clients have left. Its container image is stopped with SIGINT too.
    fn stop_signal(&self) -> tracer::Input {
        tracer::Input::Interrupt
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_a_setting_that_redirects_the_log_is_undone() {
        let undo = |arguments: &[&str]| super::log_options(super::words(arguments).iter());
        assert_eq!(undo(&["--logging_collector=on"]), ["--logging_collector=off"]);
        assert_eq!(undo(&["-c", "Log-Destination=csvlog"]), ["--log_destination=stderr"]);
        assert!(undo(&["--log_statement=all"]).is_empty());
    }
}

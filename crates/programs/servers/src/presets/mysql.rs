//! Runs MariaDB or MySQL, with its command-line client.

use indexmap::IndexMap;
use plan::{Problem, Server, StoredTable};

use super::{Client, Installation, Preset, Product, Step, data_path, long_options, port_option, subquery, words};

pub static PRODUCT: Product = Product {
    title: "MariaDB or MySQL",
    executables: &["mariadbd", "mysqld"],
    versions: None,
    debian: Some("mariadb-server"),
    conda: Some("mysql-server mysql-client"),
};

/// The tracer has neither `io_setup` nor io_uring.
const NO_NATIVE_AIO: (&str, &str) = ("innodb-use-native-aio", "0");
const DEFAULTS: [(&str, &str); 7] = [
    ("bind-address", "0.0.0.0"),
    ("socket", ""),
    ("skip-name-resolve", "1"),
    ("character-set-server", "utf8mb4"),
    ("innodb-buffer-pool-size", "32M"),
    NO_NATIVE_AIO,
    ("performance-schema", "0"),
];
/// A small redo log keeps the initial data small.
const MARIADB_DEFAULTS: [(&str, &str); 1] = [("innodb-log-file-size", "8M")];
const MYSQL_DEFAULTS: [(&str, &str); 2] = [("loose-innodb-redo-log-capacity", "8M"), ("loose-mysqlx", "0")];
const TABLES: &str = "select table_schema as `database`, concat('`', replace(table_name, '`', '``'), '`') as identifier \
                      from information_schema.tables where table_type = 'BASE TABLE' \
                      and table_schema not in ('mysql', 'sys', 'performance_schema')";

pub struct MySql {
    pub server: Server,
    pub installation: Installation,
}

impl MySql {
    fn is_mariadb(&self) -> bool {
        self.installation.tool(&["mariadbd"]).is_ok()
    }

    fn options(&self) -> Vec<String> {
        let defaults = [&DEFAULTS[..], if self.is_mariadb() { &MARIADB_DEFAULTS } else { &MYSQL_DEFAULTS }].concat();
        let options = long_options(&defaults, &self.server);
        let basedir = format!("--basedir={}", self.installation.prefix().display());
        ["--no-defaults".into(), basedir, format!("--datadir={}", data_path())].into_iter().chain(options).collect()
    }

    /// The statements that create the account and the database, one on each line.
    fn account(&self) -> String {
        let Server { user, password, database, .. } = &self.server;
        let quote = |text: &str| format!("'{}'", text.replace('\\', "\\\\").replace('\'', "''"));
        let (user, password, database) = (quote(user), quote(password), database.replace('`', "``"));
        format!(
            "flush privileges;\n\
             create database if not exists `{database}`;\n\
             create user {user}@'%' identified by {password};\n\
             grant all on *.* to {user}@'%' with grant option;\n"
        )
    }

    async fn mysql(&self, client: &dyn Client, database: &str, path: &str) -> Result<String, Problem> {
        let Server { name, port, user, password, .. } = &self.server;
        let mut command = vec![self.installation.tool(&["mariadb", "mysql"])?];
        command.extend(words(&["--no-defaults", "--batch", "--protocol=tcp", "--default-character-set=utf8mb4"]));
        command.extend([format!("--host={name}"), format!("--port={port}")]);
        command.extend([format!("--user={user}"), format!("--database={database}")]);
        client.run_with_input(command, &[("MYSQL_PWD", password)], path).await
    }
}

impl Preset for MySql {
    fn lock_tables<'a>(&'a self, client: &'a dyn Client) -> Option<Step<'a, ()>> {
        Some(Box::pin(async move {
            let script = format!("flush tables with read lock;\nsystem {}\n", super::WAIT_FOR_EVER);
            self.mysql(client, &self.server.database, &client.write_temporary("locks.sql", &script)?).await.map(drop)
        }))
    }

    fn create<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move {
            let account = client.write_temporary("account.sql", &self.account())?;
            let with_options = |program: String, last: &[&str]| [vec![program], self.options(), words(last)].concat();
            let server = self.installation.executable();
            if !self.is_mariadb() {
                let command = with_options(server, &["--initialize-insecure", &format!("--init-file={account}")]);
                return client.run(command, &[]).await.map(drop);
            }
            let install = self.installation.tool(&["mariadb-install-db", "mysql_install_db"])?;
            let options = ["--force", "--skip-test-db", "--auth-root-authentication-method=normal"];
            client.run(with_options(install, &options), &[]).await?;
            client.run_with_input(with_options(server, &["--bootstrap"]), &[], &account).await.map(drop)
        })
    }

    fn command(&self) -> Vec<String> {
        [vec![self.installation.executable()], self.options(), vec![format!("--port={}", self.server.port)]].concat()
    }

    fn container_arguments(&self) -> Vec<String> {
        port_option(&self.server).into_iter().chain(long_options(&[NO_NATIVE_AIO], &self.server)).collect()
    }

    fn ready(&self) -> &'static str {
        ": ready for connections"
    }

    fn run_file<'a>(&'a self, client: &'a dyn Client, path: &'a str, _: &'a str) -> Step<'a, ()> {
        Box::pin(async move { self.mysql(client, &self.server.database, path).await.map(drop) })
    }

    fn tables<'a>(&'a self, client: &'a dyn Client) -> Step<'a, Vec<StoredTable>> {
        Box::pin(async move { Ok(super::sql_tables(&self.query(client, &self.server.database, TABLES).await?)) })
    }

    fn query<'a>(&'a self, client: &'a dyn Client, database: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        Box::pin(async move {
            let path = client.write_temporary("query.sql", &format!("select * from {};\n", subquery(text)))?;
            rows(&self.mysql(client, database, &path).await?)
        })
    }
}

/// Converts the output of `--batch`, which has the names of the columns first, to JSON objects of strings. The client
/// prints a null and the text `NULL` alike, so both become null.
fn rows(output: &str) -> Result<Vec<String>, Problem> {
    let mut lines = output.split_terminator('\n').map(|line| line.split('\t').collect::<Vec<_>>());
    let columns = lines.next().unwrap_or_default();
    let row = |values: Vec<&str>| {
        if values.len() != columns.len() {
            return Err(format!("the client printed {} values for {} columns", values.len(), columns.len()).into());
        }
        let values = values.into_iter().map(|value| (value != "NULL").then(|| unescape(value)));
        let row: IndexMap<&&str, Option<String>> = columns.iter().zip(values).collect();
        Ok(serde_json::to_string(&row).expect("texts can be written as JSON"))
    };
    lines.map(row).collect()
}

fn unescape(value: &str) -> String {
    let parts = value.split("\\\\").map(|part| part.replace("\\n", "\n").replace("\\t", "\t").replace("\\0", "\0"));
    parts.collect::<Vec<_>>().join("\\")
}

#[cfg(test)]
mod tests {
    use super::rows;

    #[test]
    fn each_line_after_the_names_is_an_object() {
        let found = rows("id\tnote\n1\ta\\tb\\\\n\\n\r\n2\tNULL\n").unwrap();
        assert_eq!(found, [r#"{"id":"1","note":"a\tb\\n\n\r"}"#, r#"{"id":"2","note":null}"#]);
        assert_eq!(rows("id\n\n").unwrap(), [r#"{"id":""}"#]);
        assert!(rows("").unwrap().is_empty() && rows("id\n1\t2\n").is_err());
    }
}

//! Runs OpenSearch or Elasticsearch as a cluster of one node, without security.

use std::path::{Path, PathBuf};

use plan::{Problem, Server, ServerPreset, StoredTable};
use serde_json::Value;

use super::search_query::SearchQuery;
use super::{Client, DATA, Installation, Preset, Product, Step, data_path, settings};

/// The differences between the two products.
pub struct Engine {
    pub product: Product,
    /// The beginning of the names of the variables that its script reads.
    prefix: &'static str,
    /// The setting that turns security off, and the folder of the code that knows this setting.
    security: (&'static str, &'static str, &'static str),
}

pub static OPENSEARCH: Engine = Engine {
    product: Product {
        title: "OpenSearch",
        executables: &["opensearch"],
        versions: None,
        debian: None,
        conda: Some("opensearch"),
    },
    prefix: "OPENSEARCH",
    security: ("plugins.security.disabled", "true", "plugins/opensearch-security"),
};

pub static ELASTICSEARCH: Engine = Engine {
    product: Product {
        title: "Elasticsearch",
        executables: &["elasticsearch"],
        versions: None,
        debian: None,
        conda: None,
    },
    prefix: "ES",
    security: ("xpack.security.enabled", "false", "modules/x-pack-security"),
};

/// The size of the real disk must not decide a run, and the reader of steps needs plain responses.
const DEFAULTS: [(&str, &str); 5] = [
    ("discovery.type", "single-node"),
    ("network.host", "0.0.0.0"),
    ("cluster.routing.allocation.disk.threshold_enabled", "false"),
    ("http.compression", "false"),
    ("node.processors", "1"),
];
/// These make the start quicker. They replace the installation's options for the heap, the collector and its log.
const JVM_OPTIONS: &str = "-Xms256m\n-Xmx256m\n-XX:+UseSerialGC\n-XX:TieredStopAtLevel=1\n";
const REPLACED_JVM_OPTIONS: [&str; 8] = ["-Xm", "GC", "G1", "CMS", "-Xlog", "Occupancy", "HeapDump", "ErrorFile"];
const LOG_CONFIG: &str = "appender.console.type = Console\nappender.console.name = console\n\
    appender.console.layout.type = PatternLayout\nappender.console.layout.pattern = [%p][%c{1}] %m%n\n\
    rootLogger.level = info\nrootLogger.appenderRef.console.ref = console\n";
/// The beginnings of the names of the indexes that the server creates for itself.
const OWN_INDEXES: [&str; 3] = [".", "top_queries-", "security-auditlog-"];

pub struct Search {
    pub server: Server,
    pub installation: Installation,
    pub engine: &'static Engine,
}

/// The images of both products take their settings as variables.
pub fn container_variables(preset: ServerPreset, server: &Server) -> Vec<(&str, &str)> {
    let security = match preset {
        ServerPreset::OpenSearch => ("DISABLE_SECURITY_PLUGIN", "true"),
        ServerPreset::Elasticsearch => (ELASTICSEARCH.security.0, ELASTICSEARCH.security.1),
        _ => return Vec::new(),
    };
    settings(&DEFAULTS, server).into_iter().chain([security]).collect()
}

pub(super) async fn call(client: &dyn Client, method: &str, target: &str, body: &str) -> Result<Value, Problem> {
    let text = crate::http::send(client, method, target, "Content-Type: application/json\r\n", body).await?;
    Ok(serde_json::from_str(&text).unwrap_or_default())
}

/// The server listens before it has loaded its indexes.
pub(super) async fn wait_for_shards(client: &dyn Client) -> Result<(), Problem> {
    let target = "/_cluster/health?wait_for_status=yellow&wait_for_no_initializing_shards=true&timeout=50s";
    call(client, "GET", target, "").await.map(drop)
}

/// Splits a file in the syntax of the Dev Tools console into its requests, each with its method, its target and its body.
fn requests(text: &str) -> Result<Vec<(&str, String, String)>, Problem> {
    let mut requests: Vec<(&str, String, String)> = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        match (line.trim().split_once(' '), requests.last_mut()) {
            _ if line.trim().is_empty() || line.starts_with('#') || line.starts_with("//") => {}
            (Some((method @ ("PUT" | "POST" | "DELETE" | "GET"), target)), _) => {
                requests.push((method, format!("/{}", target.trim().trim_start_matches('/')), String::new()));
            }
            (_, Some((.., body))) => *body += &format!("{line}\n"),
            (_, None) => {
                return Err(format!(
                    "line {number} is no request; write one such as `PUT /orders`, and its body below"
                )
                .into());
            }
        }
    }
    Ok(requests)
}

impl Search {
    /// The folder with `bin`, `lib` and `modules`.
    fn home(&self) -> PathBuf {
        self.installation.prefix()
    }

    /// The bundled JDK, or that of the same conda environment, or that of the machine.
    fn java_home(&self) -> Option<PathBuf> {
        let of_conda = self.home().ancestors().nth(2).map(|prefix| prefix.join("lib/jvm"));
        let java = which::which("java").ok().and_then(|java| java.canonicalize().ok());
        let in_path = java.and_then(|java| java.ancestors().nth(2).map(Path::to_owned));
        let given = std::env::var_os("JAVA_HOME").map(PathBuf::from);
        let mut homes = [Some(self.home().join("jdk")), of_conda, given, in_path].into_iter().flatten();
        homes.find(|home| home.join("bin/java").is_file())
    }
}

impl Preset for Search {
    fn create<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(async move {
            for folder in ["", "/config", "/config/jvm.options.d", "/temporary"] {
                client.create_folder(&format!("{DATA}{folder}"))?;
            }
            // The other options depend on the version, as its agent does.
            let installed = std::fs::read_to_string(self.home().join("config/jvm.options")).unwrap_or_default();
            let kept = installed.lines().filter(|line| !REPLACED_JVM_OPTIONS.iter().any(|part| line.contains(part)));
            let options: String = kept.map(|line| format!("{line}\n")).collect();
            client.write(&format!("{DATA}/config/jvm.options"), &(options + JVM_OPTIONS))?;
            client.write(&format!("{DATA}/config/log4j2.properties"), LOG_CONFIG)?;
            client.write(&format!("{DATA}/config/{}.yml", self.engine.product.executables[0]), "")
        })
    }

    fn command(&self) -> Vec<String> {
        let Engine { prefix, security: (security, off, security_code), .. } = self.engine;
        let data = data_path();
        let mut command = vec![
            "env".to_owned(),
            format!("{prefix}_PATH_CONF={data}/config"),
            format!("{prefix}_TMPDIR={data}/temporary"),
        ];
        command.extend(self.java_home().map(|home| format!("{prefix}_JAVA_HOME={}", home.display())));
        command.push(self.installation.executable());
        let (data, logs, port) = (format!("{data}/data"), format!("{data}/logs"), self.server.port.to_string());
        let mut defaults =
            [&DEFAULTS[..], &[("path.data", &data), ("path.logs", &logs), ("http.port", &port)]].concat();
        if self.home().join(security_code).exists() {
            defaults.push((security, off));
        }
        command.extend(settings(&defaults, &self.server).iter().map(|(name, value)| format!("-E{name}={value}")));
        command
    }

    fn container_arguments(&self) -> Vec<String> {
        Vec::new()
    }

    fn ready(&self) -> &'static str {
        r"recovered \[\d+\] indices into cluster_state"
    }

    fn configure<'a>(&'a self, client: &'a dyn Client) -> Step<'a, ()> {
        Box::pin(wait_for_shards(client))
    }

    fn run_file<'a>(&'a self, client: &'a dyn Client, _: &'a str, text: &'a str) -> Step<'a, ()> {
        Box::pin(async move {
            for (method, target, body) in requests(text)? {
                let response = call(client, method, &target, &body)
                    .await
                    .map_err(|error| error.map_message(|message| format!("{method} {target}: {message}")))?;
                if response["errors"] == true {
                    return Err(format!("{method} {target}: some of its actions have failed").into());
                }
            }
            Ok(())
        })
    }

    /// The first write creates an index, so one that is missing has no documents.
    fn query<'a>(&'a self, client: &'a dyn Client, _: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        Box::pin(async move { SearchQuery::parse(text)?.rows(client).await })
    }

    fn check<'a>(&'a self, client: &'a dyn Client, _: &'a str, text: &'a str) -> Step<'a, Vec<String>> {
        Box::pin(async move {
            let query = SearchQuery::parse(text)?;
            query.require_indexes(client).await?;
            query.rows(client).await
        })
    }

    fn tables<'a>(&'a self, client: &'a dyn Client) -> Step<'a, Vec<StoredTable>> {
        Box::pin(async move {
            wait_for_shards(client).await?;
            let listed = call(client, "GET", "/_resolve/index/*", "").await?;
            let entries = ["indices", "data_streams"].into_iter().filter_map(|kind| listed[kind].as_array()).flatten();
            let names = entries.filter_map(|entry| entry["name"].as_str());
            let table = |name: &str| StoredTable {
                database: self.server.database.clone(),
                identifier: name.to_owned(),
                query: name.to_owned(),
                expires: false,
            };
            Ok(names.filter(|name| !OWN_INDEXES.iter().any(|start| name.starts_with(start))).map(table).collect())
        })
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_file_of_the_console_is_split_at_each_method() {
        let requests = super::requests("# orders\nPUT orders\n{\n \"a\": 1\n}\n\nPOST /_refresh\n").unwrap();
        assert_eq!(
            requests,
            [("PUT", "/orders".into(), "{\n \"a\": 1\n}\n".into()), ("POST", "/_refresh".into(), String::new())]
        );
        assert!(super::requests("{}").unwrap_err().message.starts_with("line 1 is no request"));
    }
}

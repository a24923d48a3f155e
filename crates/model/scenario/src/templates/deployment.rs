//! Writes the scenario of `odradek new --topics` and `odradek assess --scenarios`.

use plan::write::{inline_table, key, string_array, text};

use crate::options::DeploymentFiles;

/// Describes a deployment, for which [`DeploymentTemplate::render`] writes a scenario.
#[derive(Clone, Debug)]
pub struct DeploymentTemplate {
    /// The name of the scenario.
    pub name: String,
    /// The cluster.
    pub cluster: TemplateCluster,
    /// The kinds of destination that the cluster has, as the keys of a producer: `topic` or `queue`.
    pub destination: &'static str,
    /// A zone of the cluster, if it has several.
    pub zone: Option<String>,
}

/// The way in which a new scenario gets its cluster.
#[derive(Clone, Debug)]
pub enum TemplateCluster {
    /// The scenario refers to these files.
    Files(DeploymentFiles),
    /// There is no file to refer to, so the scenario ends with these tables.
    Tables(String),
}

impl DeploymentTemplate {
    /// Returns a scenario with a small load on all topics or queues, in which a zone or a broker loses power.
    pub fn render(&self) -> String {
        let DeploymentTemplate { name, cluster, destination, zone } = self;
        let (from, tables) = match cluster {
            TemplateCluster::Files(files) => (format!("cluster  = {{ from = {} }}\n", value_of(files)), ""),
            TemplateCluster::Tables(tables) => (String::new(), tables.as_str()),
        };
        let (subject, node) = match zone {
            Some(zone) => ("zone", text(&format!("zone({zone})"))),
            None => ("broker", text("broker-1")),
        };
        format!(
            r#"# The load is made up: change `rate` to yours, such as "2MB/s". `odradek explain WORD` explains any key.
schema   = 1
name     = {name}
intent   = "Nothing that was acknowledged is lost when a {subject} loses power."
{from}producer = [{{ name = "writers", {destination} = "*", rate = "100/s" }}]
consumer = [{{ name = "readers", {destination}s = ["*"] }}]
fault    = [{{ at = "5s", kind = "power-loss", node = {node}, down = "50s" }}]
# expect = {{ never = ["blocked(*) > 45s"] }}
{tables}"#,
            name = text(name)
        )
    }
}

/// The value of `from`, in its shortest form.
fn value_of(DeploymentFiles { paths, profiles, variables, cluster }: &DeploymentFiles) -> String {
    let list = |texts: &[String]| if let [only] = texts { text(only) } else { string_array(texts) };
    let mut entries = vec![format!("paths = {}", list(paths))];
    if !profiles.is_empty() {
        entries.push(format!("profile = {}", list(profiles)));
    }
    if !variables.is_empty() {
        let variables =
            Vec::from_iter(variables.iter().map(|(name, value)| format!("{} = {}", key(name), text(value))));
        entries.push(format!("var = {}", inline_table(&variables)));
    }
    entries.extend(cluster.iter().map(|name| format!("cluster = {}", text(name))));
    if entries.len() == 1 { list(paths) } else { inline_table(&entries) }
}

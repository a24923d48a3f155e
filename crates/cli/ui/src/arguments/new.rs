//! Defines the arguments of `odradek new`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};

use super::assess;

/// `odradek new`
#[derive(Args)]
#[command(group(ArgGroup::new("files").args(["from", "topics"])))]
pub struct New {
    /// The scenario's name. Odradek writes scenarios/NAME.toml. With --learn, you can also give the path of an existing scenario.
    pub name: String,
    /// Take the cluster and its topics or queues from a file or folder that `assess` reads, such as manifests or the output of `kafka-topics --describe` (repeatable). The scenario refers to the files; `-` copies from standard input.
    #[arg(long, value_name = "FILE|FOLDER")]
    pub topics: Vec<PathBuf>,
    /// The kind of broker: kafka, rabbitmq or activemq.
    #[arg(long, value_name = "NAME", default_value = "kafka", value_parser = system)]
    pub system: plan::System,
    /// The command that starts your service in the current folder, such as "python billing.py". With --learn, repeat the option for further services. With --from, write
    /// SERVICE=COMMAND for each service whose command Odradek cannot work out. An empty COMMAND leaves the service out.
    #[arg(long, value_name = "COMMAND", conflicts_with = "topics")]
    pub command: Vec<String>,
    /// Take the broker, databases and services from a compose file, or from a folder that contains one. Repeat the option to merge files.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["topics", "system", "reads"])]
    pub from: Vec<PathBuf>,
    /// Include only this service of the compose file, and the services that it depends on or names in its variables; repeat the option, or separate names with commas.
    #[arg(
        long,
        value_name = "SERVICE",
        requires = "from",
        value_delimiter = ',',
        help_heading = "With --from or --topics"
    )]
    pub only: Vec<String>,
    /// An active profile; repeat the option, or separate names with commas.
    #[arg(
        long,
        value_name = "NAME",
        requires = "files",
        value_delimiter = ',',
        help_heading = "With --from or --topics"
    )]
    pub profile: Vec<String>,
    /// The value of a variable (repeatable).
    #[arg(long, value_name = "NAME=VALUE", requires = "files", value_parser = assess::variable, help_heading = "With --from or --topics")]
    pub var: Vec<(String, String)>,
    /// The cluster to simulate if the files have several, such as kafka or prod.
    #[arg(long, value_name = "NAME", requires = "files", help_heading = "With --from or --topics")]
    pub cluster: Option<String>,
    /// Use the programs and databases installed on this machine instead of the compose file's images.
    #[arg(long, requires = "from", help_heading = "With --from or --topics")]
    pub no_images: bool,
    /// A topic or queue that the service reads; repeat the option, or separate names with commas.
    #[arg(long, value_name = "NAME", requires = "command", value_delimiter = ',', help_heading = "Your service")]
    pub reads: Vec<String>,
    /// A topic or queue that the service writes. With --learn, any topic or queue to create; repeat the option, or separate names with commas.
    #[arg(long, value_name = "NAME", value_delimiter = ',', help_heading = "Your service")]
    pub writes: Vec<String>,
    /// Add a stub for an HTTP API or a mail server that the service calls, such as https://api.example.com or smtp://mail (repeatable). With VARIABLE=, the service gets the URL in that environment variable.
    #[arg(long, value_name = "[VARIABLE=]URL", value_parser = learn::Stub::parse, help_heading = "Your service")]
    pub stub: Vec<learn::Stub>,
    /// The port on which the service accepts HTTP requests. The input is then requests instead of messages.
    #[arg(long, value_name = "PORT", requires = "command", conflicts_with_all = ["reads", "from"], value_parser = clap::value_parser!(u16).range(1..), help_heading = "Your service")]
    pub port: Option<u16>,
    /// With --port: the path of the POST requests, such as /orders; default: /.
    #[arg(long, value_name = "PATH", requires = "port", help_heading = "Your service")]
    pub path: Option<String>,
    /// Let inputs share a few keys, and require that the outputs keep their order within each key.
    #[arg(long, requires = "reads", conflicts_with = "port", help_heading = "Your service")]
    pub ordered: bool,
    /// Run your services without faults, follow a few inputs, and write checks for what happens to them. Without --from or --command, add the checks to an existing scenario.
    #[arg(long, conflicts_with_all = ["topics", "ordered"])]
    pub learn: bool,
    /// With --learn: the sample input, as a curl command, FILE.http#REQUEST or OPENAPI-FILE#OPERATION. If you give several requests, the last is the input, and the earlier ones prepare for it, for example by logging in.
    #[arg(long, value_name = "REQUEST", requires = "learn", conflicts_with_all = ["reads", "path"])]
    pub request: Vec<String>,
    /// With --learn: the sample input, as a message to a topic, a queue or EXCHANGE:ROUTING_KEY. The body may be @FILE, and that file a dump of `kcat -J`, `kafka-console-consumer` or RabbitMQ's management API.
    #[arg(long, value_name = "DESTINATION=BODY", requires = "learn", conflicts_with_all = ["request", "port", "reads"])]
    pub message: Option<String>,
    /// A header of the message, which in JMS is a string property (repeatable).
    #[arg(long, value_name = "NAME=VALUE", requires = "message", value_parser = assess::variable, help_heading = "With --message")]
    pub header: Vec<(String, String)>,
    /// On RabbitMQ or ActiveMQ: a property of the message, such as type, content_type or correlation_id (repeatable).
    #[arg(long, value_name = "NAME=VALUE", requires = "message", value_parser = assess::variable, help_heading = "With --message")]
    pub property: Vec<(String, String)>,
    /// Encode the JSON as plain Protobuf, using the named message type or else the first one in this .proto file.
    #[arg(long, value_name = "FILE[#MESSAGE]", requires = "message", help_heading = "With --message")]
    pub proto: Option<String>,
}

pub(super) fn system(name: &str) -> Result<plan::System, String> {
    let names: Vec<&str> = plan::System::ALL.iter().map(|system| system.name()).collect();
    plan::System::parse(name).ok_or_else(|| format!("expected one of: {}", names.join(", ")))
}

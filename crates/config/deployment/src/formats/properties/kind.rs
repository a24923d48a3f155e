//! Decides from the names in a properties file what it configures.

use plan::Scope;
use scenario::{Properties, Property, parse_properties};

use super::lines;
use crate::Input;
use crate::formats::unknown::is_document_or_script;
use crate::kafka::quorum::{BOOTSTRAP_SERVERS, ROLES, VOTERS, ZOOKEEPER_CONNECT};

/// Names that show the kind of a file, although they are not simulated.
const SERVER_NAMES: [&str; 6] =
    ["broker.id", "advertised.listeners", ROLES, VOTERS, BOOTSTRAP_SERVERS, ZOOKEEPER_CONNECT];
const ZOOKEEPER_NAMES: [&str; 2] = ["clientPort", "dataDir"];
const CLIENT_NAMES: [&str; 2] = ["bootstrap.servers", "metadata.broker.list"];
/// Names of Kafka Connect and MirrorMaker, whose clients have other defaults.
const TOOL_NAMES: [&str; 4] = ["key.converter", "value.converter", "connector.class", "clusters"];

/// The subject of a properties file.
#[derive(Clone, Copy)]
pub(super) enum Kind {
    /// A broker or a controller.
    Server,
    ZooKeeper,
    Topic,
    /// A producer, a consumer, or both.
    Client(&'static [Scope]),
}

impl Kind {
    /// `None` if this is not a properties file of Kafka.
    pub fn of(input: &Input) -> Option<Kind> {
        let properties = properties(input)?;
        let count = |is_sign: &dyn Fn(&Property) -> bool| properties.iter().filter(|it| is_sign(it)).count();
        let has = |scope, property: &Property| plan::kafka::setting(scope, &property.name).is_some();
        let is_among = |names: &[&str], property: &Property| names.contains(&property.name.as_str());
        let is_of_client = |it: &Property| is_applied(Scope::Producer, it) || is_applied(Scope::Consumer, it);
        // Other programs have names such as `retries` too.
        let is_specific = |it: &Property| it.name.contains('.') || it.name == "acks";

        let server = count(&|it| is_among(&SERVER_NAMES, it) || (has(Scope::Broker, it) && !is_of_client(it)));
        let zookeeper = count(&|it| is_among(&ZOOKEEPER_NAMES, it) || has(Scope::ZooKeeper, it));
        let topic = count(&|it| has(Scope::Topic, it) && !has(Scope::Broker, it));
        let only_server = server - count(&|it| has(Scope::Broker, it) && has(Scope::Topic, it) && !is_of_client(it));
        // Brokers have some settings of clients too, such as `request.timeout.ms`.
        let named = scopes_in_name(input);
        let is_no_server = only_server == 0 && (named.is_some() || count(&|it| is_among(&CLIENT_NAMES, it)) > 0);
        let client = count(&|it| is_specific(it) && is_of_client(it) && (is_no_server || !has(Scope::Broker, it)));
        // A file in a folder that has only an address is that of a command-line tool.
        let address = count(&|it| is_among(&CLIENT_NAMES, it) && (client > 0 || !input.is_from_folder));

        let only = |scope, other| count(&|it| is_known(scope, it) && !is_known(other, it)) > 0;
        Some(match () {
            () if count(&|it| is_among(&TOOL_NAMES, it)) > 0 => return None,
            () if topic > 0 && only_server + client + address == 0 => Kind::Topic,
            () if zookeeper > server.max(1) => Kind::ZooKeeper,
            () if server > 0 && server >= client + 2 * address => Kind::Server,
            () if client + address == 0 => return None,
            () => {
                Kind::Client(match (only(Scope::Producer, Scope::Consumer), only(Scope::Consumer, Scope::Producer)) {
                    (true, false) => &[Scope::Producer],
                    (false, true) => &[Scope::Consumer],
                    _ => named.unwrap_or(&[Scope::Producer, Scope::Consumer]),
                })
            }
        })
    }
}

/// The kind of client that a file such as `producer.properties` is named after.
fn scopes_in_name(input: &Input) -> Option<&'static [Scope]> {
    let name = super::stem(input).to_ascii_lowercase();
    match (name.contains("producer"), name.contains("consumer")) {
        (true, false) => Some(&[Scope::Producer]),
        (false, true) => Some(&[Scope::Consumer]),
        _ => None,
    }
}

/// The lines of a file, if most of them have the form `NAME=VALUE`. Java's grammar accepts any text.
fn properties(input: &Input) -> Option<Vec<Property>> {
    if is_document_or_script(&input.text) {
        return None;
    }
    // An invalid escape is an error in a properties file, and so must not prevent its recognition.
    let text = lines::without_statements(&input.text).replace("\\u", "u");
    let (all, effective) = (parse_properties(&text).ok()?, Properties::lines(&text).ok()?);
    let source: Vec<&str> = text.split('\n').collect();
    let is_assignment = |property: &&Property| {
        let rest = source.get(property.line - 1).and_then(|line| line.trim_start().strip_prefix(&property.name));
        rest.is_some_and(|rest| rest.trim_start().starts_with(['=', ':']) || property.name.contains('.'))
    };
    (2 * all.iter().filter(is_assignment).count() >= all.len()).then_some(effective)
}

/// The result of reading one line in a scope; `None` if only its value is invalid.
fn read_alone(scope: Scope, property: &Property) -> Option<Properties> {
    Properties::from_list(vec![property.clone()], scope, plan::settings::Quoting::Value).ok()
}

/// Whether a client of either library has this setting, and it is simulated.
fn is_applied(scope: Scope, property: &Property) -> bool {
    !property.name.starts_with("spring.") && read_alone(scope, property).is_none_or(|it| !it.recognised().is_empty())
}

/// Whether a client of either library has this setting.
fn is_known(scope: Scope, property: &Property) -> bool {
    read_alone(scope, property).is_none_or(|it| it.unapplied().next().is_none())
}

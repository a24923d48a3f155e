//! Reads `[[group]]` and a consumer's group, and checks them against the protocols that the cluster has.

use plan::diagnostic::unknown;
use plan::settings::Scope;
use plan::tables::consumer::kafka_source;
use plan::tables::kafka::groups::{has_consumer_protocol, keys};
use plan::{ClientLibrary, Config, Group, Machines, Problem};

use crate::read::config::setting_span;
use crate::read::reader::Reader;
use crate::table::Table;
use crate::table::values::Spanned;

/// The settings that brokers bound, as the kind of group and the rest of the name.
const BOUNDED: [(&str, &str); 5] = [
    ("consumer", "session.timeout.ms"),
    ("consumer", "heartbeat.interval.ms"),
    ("share", "session.timeout.ms"),
    ("share", "heartbeat.interval.ms"),
    ("share", "record.lock.duration.ms"),
];

/// The consumer's settings that the consumer protocol moves to the brokers, each with its replacement.
const CLASSIC_ONLY: [(&str, &str); 3] = [
    ("session.timeout.ms", "write consumer.session.timeout.ms in the `config` of a [[group]]"),
    ("heartbeat.interval.ms", "write consumer.heartbeat.interval.ms in the `config` of a [[group]]"),
    ("partition.assignment.strategy", "write group.remote.assignor = \"uniform\" or \"range\""),
];

/// The settings that Java's share consumer refuses, each with its replacement.
const NOT_IN_SHARE_GROUPS: [(&str, &str); 9] = [
    ("auto.offset.reset", "write share.auto.offset.reset in the `config` of a [[group]]"),
    ("isolation.level", "write share.isolation.level in the `config` of a [[group]]"),
    ("session.timeout.ms", "write share.session.timeout.ms in the `config` of a [[group]]"),
    ("heartbeat.interval.ms", "write share.heartbeat.interval.ms in the `config` of a [[group]]"),
    ("auto.commit.interval.ms", "leave it out: with commit = \"auto\", the next fetch has the acknowledgements"),
    ("group.instance.id", "leave it out: a share group has no static members"),
    ("partition.assignment.strategy", "leave it out: a share group has one assignor"),
    ("group.remote.assignor", "leave it out: a share group has one assignor"),
    ("group.protocol", "leave it out: a share group has a protocol of its own"),
];

/// Reads `group` or `share_group`, and declares the group. Also returns whether it is a share group.
pub(crate) fn membership(reader: &mut Reader, table: &mut Table<'_>) -> (Option<String>, bool) {
    let [group, share] =
        [kafka_source::GROUP, kafka_source::SHARE_GROUP].map(|key| table.spanned(key, &mut reader.report));
    if group.is_some() && share.is_some() {
        let problem = Problem::new("`group` and `share_group` are mutually exclusive");
        reader.report.error(table.key_span(kafka_source::SHARE_GROUP), problem);
    }
    let is_share = share.is_some();
    (share.or(group).map(|group| declare_group(reader, group, is_share)), is_share)
}

/// Declares a group, which cannot be a consumer group and a share group at once.
pub(crate) fn declare_group(
    reader: &mut Reader,
    Spanned { value: id, span }: Spanned<String>,
    is_share: bool,
) -> String {
    let names = &mut reader.names;
    if names.groups.contains(&id) && names.share_groups.contains(&id) != is_share {
        let message = format!("`{id}` is both a consumer group and a share group");
        reader.report.error(span, Problem::with_help(message, "give one of them another name"));
    }
    if is_share && !names.has_share_groups {
        reader.report.error(span, needs_version("a share group", "4.1"));
    }
    names.groups.insert(id.clone());
    names.share_groups.extend(is_share.then(|| id.clone()));
    id
}

fn needs_version(feature: &str, version: &str) -> Problem {
    let help = "write `controllers = 3` in [cluster], and leave out `zookeepers` and `inter.broker.protocol.version`";
    Problem::with_help(format!("{feature} needs a cluster with controllers, of Kafka {version} or later"), help)
}

/// Finds the consumer's settings that its kind of group, or the cluster, does not have.
pub(crate) fn protocol_conflicts(
    reader: &Reader,
    config: &Config,
    group: Option<&str>,
) -> Vec<(&'static str, Problem)> {
    let refuse = |settings: &[(&'static str, &str)], context: &str| -> Vec<(&'static str, Problem)> {
        let given = settings.iter().filter(|(name, _)| config.gives(name));
        given
            .map(|(name, help)| (*name, Problem::with_help(format!("{name} cannot be set {context}"), *help)))
            .collect()
    };
    if group.is_some_and(|group| reader.names.share_groups.contains(group)) {
        return refuse(&NOT_IN_SHARE_GROUPS, "in a share group");
    }
    let share_only = ["share.acknowledgement.mode", "share.acquire.mode"];
    let mut found =
        refuse(&share_only.map(|name| (name, "write `share_group`, or leave it out")), "outside a share group");
    if !has_consumer_protocol(config) {
        let remote = [("group.remote.assignor", "write group.protocol = \"consumer\" as well")];
        found.extend(refuse(&remote, "with the classic protocol"));
        return found;
    }
    found.extend(refuse(&CLASSIC_ONLY, "with group.protocol = \"consumer\""));
    let problem = if !reader.names.has_consumer_protocol {
        needs_version("the consumer protocol", "4.0")
    } else if group.is_none() {
        Problem::new("only a consumer with a `group` can use the consumer protocol")
    } else if config.library() == ClientLibrary::Java3 {
        Problem::with_help("the consumer protocol needs Java's client 4.0 or later", "write client = \"java-4\"")
    } else {
        return found;
    };
    found.push(("group.protocol", problem));
    found
}

/// Reads `[[group]]`, after the services that name the groups.
pub(crate) fn groups(reader: &mut Reader, root: &mut Table<'_>, cluster: &Machines) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for mut table in root.tables(kafka_source::GROUP, &mut reader.report) {
        let group: Group = reader.section(&mut table);
        for (setting, problem) in bound_conflicts(&cluster.config, &group.config) {
            reader.report.error(setting_span(&table, keys::CONFIG, &setting), problem);
        }
        if let Some(Spanned { value: name, span }) = table.given(keys::NAME, &group.name) {
            // A program may be in a group that the scenario does not name.
            if !reader.names.groups.contains(&name) && !reader.plan.has_programs() {
                reader.report.error(span, unknown("group", &name, reader.names.groups.iter().map(String::as_str)));
            } else if groups.iter().any(|group| group.name == name) {
                reader.report.error(span, Problem::new(format!("duplicate group `{name}`")));
            } else if !reader.names.has_consumer_protocol {
                reader.report.error(span, needs_version("a [[group]]", "4.0"));
            }
            reader.record_config_locations(&format!("group.{name}"), &table, keys::CONFIG, &group.config);
            groups.push(group);
        }
        table.finish(&mut reader.report);
    }
    groups
}

/// Finds the values that are outside the brokers' bounds, and heartbeat intervals that are not below the session timeout.
///
/// `own` is a group's settings. With the brokers' own, the check is the one that Kafka makes when it starts.
pub(crate) fn bound_conflicts(brokers: &Config, own: &Config) -> Vec<(String, Problem)> {
    let is_group = own.scope() == Scope::Group;
    let setting = |kind: &str, rest: &str| match format!("{kind}.{rest}") {
        name if is_group && own.gives(&name) => (own.duration(&name), name),
        name => (brokers.duration(&format!("group.{name}")), format!("group.{name}")),
    };
    let mut found = Vec::new();
    for (kind, rest) in BOUNDED {
        let (value, name) = setting(kind, rest);
        let [min, max] = ["min", "max"].map(|end| brokers.duration(&format!("group.{kind}.{end}.{rest}")));
        if !(min..=max).contains(&value) && (!is_group || own.gives(&name)) {
            let end = if value < min { "min" } else { "max" };
            let help = format!("write group.{kind}.{end}.{rest} = \"{value}\" in the `config` of [cluster]");
            let message = format!("{name} is {value}, and brokers accept {min} to {max}");
            found.push((name, Problem::with_help(message, help)));
        }
    }
    for kind in ["consumer", "share"] {
        let ((interval, heartbeat), (timeout, session)) =
            (setting(kind, "heartbeat.interval.ms"), setting(kind, "session.timeout.ms"));
        if interval >= timeout && (own.gives(&heartbeat) || own.gives(&session)) {
            let problem = Problem::new(format!("{heartbeat} ({interval}) must be below {session} ({timeout})"));
            found.push((if own.gives(&session) { session } else { heartbeat }, problem));
        }
    }
    found
}

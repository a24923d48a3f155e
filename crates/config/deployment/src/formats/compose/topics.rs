//! Reads the topics that `kafka-topics --create` and `KAFKA_CREATE_TOPICS` create.

use std::ops::Range;

use super::commands::{Argument, Commands, options};
use super::service::Service;
use super::variable::Variable;
use super::variables::{Provider, UNKNOWN};
use crate::edit::Operation;
use crate::formats::images::CREATE_TOPICS;
use crate::kafka::PartTopic;
use crate::reader::Reader;
use crate::{EditKind, EditSite, Location, Message, Origin, Settings, Sourced};

const DESCRIBE_HELP: &str = "add a file with the output of kafka-topics --describe";

/// The topics that a container's commands create, except on the hosts that `is_elsewhere` accepts.
pub(super) fn from_commands(
    commands: &Commands,
    is_elsewhere: impl Fn(&str) -> bool,
    reader: &mut Reader<'_>,
) -> Vec<PartTopic> {
    let mut topics = Vec::new();
    for call in commands.calls("kafka-topics").chain(commands.calls("kafka-configs")) {
        let flag = |name: &str| call.iter().find(|argument| argument.text == name);
        let mut servers = options(call, "--bootstrap-server").chain(options(call, "--zookeeper"));
        if servers.any(|list| is_elsewhere(&list.text)) {
            continue;
        }
        let mut warn = |at: &Argument, text| {
            reader.warnings.push(Message::new(at.position.location.clone(), text).help(DESCRIBE_HELP));
        };
        if let Some(create) = flag("--create") {
            match created_topic(call) {
                Some(topic) => topics.push(topic),
                None => {
                    warn(create, "this topic is left out, because its arguments are known only when the command runs")
                }
            }
        } else if let Some(alter) = flag("--alter").filter(|_| !call.iter().any(|it| it.text.ends_with("users"))) {
            warn(alter, "the change that this command makes is not applied");
        }
    }
    topics
}

fn created_topic(call: &[Argument]) -> Option<PartTopic> {
    let name = options(call, "--topic").next().filter(|name| PartTopic::is_name(&name.text))?;
    let count = |option| match options(call, option).next() {
        None => Some(None),
        Some(it) => {
            let template = format!("in this command, write `{option} {{value}}`");
            let operation = it.position.replace_value(option, &it.text, "{value}");
            Some(Some(instructed(it.text.parse().ok()?, &it.position.location, &template).edited_by(operation)))
        }
    };
    let (mut partitions, mut replication) = (count("--partitions")?, count("--replication-factor")?);
    let mut assignment: Vec<Vec<u32>> = Vec::new();
    if let Some(list) = options(call, "--replica-assignment").next() {
        let replicas = |partition: &str| partition.split(':').map(|id| id.trim().parse().ok()).collect();
        assignment = list.text.split(',').map(replicas).collect::<Option<_>>()?;
        let listed =
            |count: usize, template| Some(instructed(u32::try_from(count).ok()?, &list.position.location, template));
        partitions = listed(assignment.len(), "list {value} partitions in --replica-assignment");
        replication =
            listed(assignment.first()?.len(), "list {value} replicas of each partition in --replica-assignment");
    }
    let template = "give this command `--config {name}={value}`";
    let location = name.position.location.clone();
    let operation = name.position.insert_before("--config", "{name}={value}");
    let site = EditSite::new(location.clone(), EditKind::Instruction, template).edited_by(operation);
    let mut settings = Settings { site: Some(site), ..Settings::default() };
    for config in options(call, "--config") {
        let (name, value) = config.text.split_once('=').filter(|_| !config.text.contains(UNKNOWN))?;
        let entry =
            instructed(value.to_owned(), &config.position.location, "in this command, write `--config {name}={value}`");
        settings
            .insert(name, entry.edited_by(config.position.replace_value("--config", &config.text, "{name}={value}")));
    }
    Some(PartTopic { name: name.text, location, partitions, replication, assignment, settings })
}

/// The topics of wurstmeister's variable, each of which is `name:partitions:replicas[:cleanup.policy]`.
pub(super) fn from_variable(service: &Service) -> Result<Vec<PartTopic>, Message> {
    let Some(variable) = service.environment.get(CREATE_TOPICS) else { return Ok(Vec::new()) };
    let separator = service.environment.get("KAFKA_CREATE_TOPICS_SEPARATOR").map_or(",", |it| &it.text.value);
    let origin = variable.sourced(CREATE_TOPICS).origin;
    let location = origin.location().unwrap_or(&variable.text.location);
    let mut written = Entries::new(variable);
    let mut topic = |entry: &str| {
        let fields: Vec<&str> = entry.split(':').map(str::trim).collect();
        let [name, partitions, replicas, ref policy @ ..] = fields[..] else { return None };
        let edit = |counts: String| {
            let policy: String = policy.iter().flat_map(|policy| [":", policy]).collect();
            format!("in {CREATE_TOPICS}, write {name}:{counts}{policy}")
        };
        let ranges = written.next_fields(entry.trim());
        let operation = |index: usize| Some(Operation::splice(&location.file, ranges.get(index)?.clone(), "{value}"));
        let template = format!("kafka-configs.sh --alter --topic {name} --add-config {{name}}={{value}}");
        let site = EditSite::new(location.clone(), EditKind::Command, template);
        let mut settings = Settings { site: Some(site), ..Settings::default() };
        if let Some(policy) = policy.first().filter(|policy| !policy.is_empty()) {
            let template = format!("in {CREATE_TOPICS}, write {name}:{partitions}:{replicas}:{{value}}");
            settings
                .insert("cleanup.policy", instructed((*policy).to_owned(), location, template).edited_by(operation(3)));
        }
        Some(PartTopic {
            name: PartTopic::is_name(name).then(|| name.to_owned())?,
            location: location.clone(),
            partitions: Some(
                instructed(partitions.parse().ok()?, location, edit(format!("{{value}}:{replicas}")))
                    .edited_by(operation(1)),
            ),
            replication: Some(
                instructed(replicas.parse().ok()?, location, edit(format!("{partitions}:{{value}}")))
                    .edited_by(operation(2)),
            ),
            assignment: Vec::new(),
            settings,
        })
    };
    let invalid = || {
        Message::new(location.clone(), format!("{CREATE_TOPICS} has an invalid entry"))
            .help("write each topic as NAME:PARTITIONS:REPLICAS, with commas between them")
    };
    let entries = variable.text.resolved()?.split(|character| separator.contains(character));
    entries.filter(|entry| !entry.trim().is_empty()).map(|entry| topic(entry).ok_or_else(invalid)).collect()
}

/// Finds the entries of a variable in the text of its file, in their order.
struct Entries<'a> {
    text: &'a str,
    /// The offset after the last entry; `None` if the entries are not written out in the file.
    offset: Option<usize>,
}

impl<'a> Entries<'a> {
    fn new(Variable { file, text, .. }: &'a Variable) -> Entries<'a> {
        let is_written = matches!(text.provider, Provider::Line(_)) && text.raw.contains(&text.value);
        let lines = file.text.split_inclusive('\n').take(text.location.line - 1);
        Entries { text: &file.text, offset: is_written.then(|| lines.map(str::len).sum()) }
    }

    /// The range of each field of the next entry.
    fn next_fields(&mut self, entry: &str) -> Vec<Range<usize>> {
        let start = self.offset.and_then(|offset| Some(offset + self.text[offset..].find(entry)?));
        self.offset = start.map(|start| start + entry.len());
        let range = |start: &mut Option<usize>, field: &str| {
            let start = start.replace((*start)? + field.len() + 1)?;
            Some(start..start + field.len())
        };
        entry.split(':').scan(start, range).collect()
    }
}

fn instructed<T>(value: T, location: &Location, template: impl Into<String>) -> Sourced<T> {
    let site = EditSite::new(location.clone(), EditKind::Instruction, template);
    Sourced { value, origin: Origin::Line(location.clone()), site: Some(site) }
}

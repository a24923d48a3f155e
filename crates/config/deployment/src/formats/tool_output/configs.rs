//! Reads the output of `kafka-configs --describe`, with or without `--all`.

use super::{alter_command, topic_selector};
use crate::kafka::{Part, PartTopic};
use crate::{EditKind, EditSite, Input, Location, Origin, Settings, Sourced};

/// The settings for which Kafka's default is kept too, because another value is assumed if no file gives one.
const OTHERWISE_ASSUMED: [&str; 3] =
    ["min.insync.replicas", "default.replication.factor", "inter.broker.protocol.version"];

/// The owner of the settings below a header.
pub(super) enum Entity {
    Topic(String),
    Broker(u32),
    AllBrokers,
    /// A user, a client or a logger.
    Other,
}

impl Entity {
    /// Parses a line such as `Dynamic configs for topic orders are:`. Also returns the rest of the line, in which the
    /// tool lists the settings if it reads them from ZooKeeper.
    pub fn of_header(line: &str) -> Option<(Entity, &str)> {
        let line = line.trim();
        let lower = line.to_ascii_lowercase();
        let mut openings = ["dynamic configs for ", "all configs for ", "default configs for ", "configs for "].iter();
        let start = openings.find(|opening| lower.starts_with(**opening))?.len();
        let end = start + [" are:", " are "].iter().find_map(|it| format!("{} ", &lower[start..]).find(it))?;
        let (kind, name) = line[start..end].split_once(' ').unwrap_or((&line[start..end], ""));
        let name = name.trim_matches('\'');
        let entity = match (kind.to_ascii_lowercase().trim_end_matches('s'), name.parse()) {
            ("topic", _) => Entity::Topic(name.to_owned()),
            ("broker", Ok(id)) => Entity::Broker(id),
            ("broker", Err(_)) => Entity::AllBrokers,
            _ => Entity::Other,
        };
        Some((entity, line[end + " are".len()..].trim_start_matches(':').trim()))
    }

    fn selector(&self) -> String {
        match self {
            Entity::Topic(name) => topic_selector(name),
            Entity::Broker(id) => format!("--entity-type brokers --entity-name {id}"),
            Entity::AllBrokers | Entity::Other => "--entity-type brokers --entity-default".into(),
        }
    }
}

/// Adds the settings in a file to `part`. Returns the text in which their lines are empty.
pub(super) fn read(input: &Input, part: &mut Part) -> String {
    let mut rest = String::new();
    let mut lines = (1..).zip(input.text.lines()).peekable();
    while let Some((number, line)) = lines.next() {
        let Some((entity, listed)) = Entity::of_header(line) else {
            rest.extend([line, "\n"]);
            continue;
        };
        let command = |number| alter_command(input.at(number), &entity.selector());
        let mut settings = Settings { site: Some(command(number)), ..Settings::default() };
        for (name, value) in split_list(listed) {
            settings.insert(name, sourced(value, command(number)));
        }
        rest.push('\n');
        while let Some((number, line)) = lines.next_if(|(_, line)| belongs_to_section(line)) {
            rest.push('\n');
            let Some(entry) = Entry::parse(line).filter(Entry::is_set) else { continue };
            let is_static = !matches!(entity, Entity::Topic(_)) && !entry.source.starts_with("DYNAMIC");
            let site = if is_static { static_site(input.at(number)) } else { command(number) };
            settings.insert(entry.name, sourced(entry.value.to_owned(), site));
        }
        add(part, entity, input.at(number), settings);
    }
    rest
}

fn belongs_to_section(line: &str) -> bool {
    Entity::of_header(line).is_none() && !line.to_ascii_lowercase().contains("topic:")
}

fn add(part: &mut Part, entity: Entity, location: Location, settings: Settings) {
    match entity {
        Entity::Topic(name) => {
            let assignment = Vec::new();
            part.topics.push(PartTopic { name, location, partitions: None, replication: None, assignment, settings });
        }
        Entity::Broker(id) => part.broker_settings.entry(id).or_default().extend(settings),
        Entity::AllBrokers => part.dynamic_settings.extend(settings),
        Entity::Other => {}
    }
}

fn sourced(value: String, site: EditSite) -> Sourced<String> {
    Sourced { value, origin: Origin::Line(site.location.clone()), site: Some(site) }
}

fn static_site(location: Location) -> EditSite {
    let template = "set {name}={value} in the broker's server.properties";
    EditSite::new(location, EditKind::Instruction, template)
}

/// Splits `a=1,b=2`. A value can contain commas.
fn split_list(list: &str) -> Vec<(&str, String)> {
    let mut pairs: Vec<(&str, String)> = Vec::new();
    for item in list.split(',') {
        match (item.split_once('='), pairs.last_mut()) {
            (Some((name, value)), _) => pairs.push((name.trim(), value.to_owned())),
            (None, Some((_, value))) => value.extend([",", item]),
            (None, None) => {}
        }
    }
    pairs
}

/// A line such as `retention.ms=1 sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:retention.ms=1}`.
struct Entry<'a> {
    name: &'a str,
    value: &'a str,
    /// The source of the first synonym, which is the one in effect, in upper case. It is empty for some defaults.
    source: String,
}

impl Entry<'_> {
    fn parse(line: &str) -> Option<Entry<'_>> {
        let (name, rest) = line.trim().split_once('=').filter(|(name, _)| !name.contains([' ', '#', ':', '{']))?;
        let upper = rest.to_ascii_uppercase();
        let value = &rest[..upper.find(" SENSITIVE=").unwrap_or(rest.len())];
        let source = upper.split_once("SYNONYMS={").map_or(Some("DYNAMIC"), |(_, it)| it.split([':', '}']).next())?;
        Some(Entry { name, value, source: source.to_owned() })
    }

    /// Whether the entry says more than that the setting has its default. The tool prints a secret as `null`.
    fn is_set(&self) -> bool {
        let is_default = ["", "DEFAULT_CONFIG"].contains(&self.source.as_str());
        !self.value.eq_ignore_ascii_case("null") && (!is_default || OTHERWISE_ASSUMED.contains(&self.name))
    }
}

//! Replaces a producer or consumer by its parts: one for each topic that it writes, and for each application that the files of
//! `cluster.from` describe for its topics.

use std::collections::BTreeSet;

use indexmap::{IndexMap, IndexSet};
use plan::limits;
use plan::patterns::{is_pattern, matching};
use plan::tables::producer::workload::KEYS;

use super::{merge, rates};
use crate::names::rules::free_name;
use crate::options::ImportedDeployment;
use crate::read::cluster;
use crate::syntax::document::{Item, Node, to_toml};
use crate::syntax::programs::is_program;
use crate::systems;
use crate::table::report::Report;

/// With this many keys for each partition, nearly every partition gets records.
const KEYS_PER_PARTITION: i64 = 20;
/// The tables that declare destinations. A producer's key has the same name, and a consumer's is its plural.
const KINDS: [&str; 2] = ["topic", "queue"];

/// The clients that the deployment's files describe.
#[derive(Default)]
pub(super) struct Applications {
    producers: Vec<Application>,
    consumers: Vec<Application>,
}

struct Application {
    name: String,
    /// The topics or queues; empty for all.
    uses: Vec<String>,
    /// The keys that a service gets unless it has them.
    keys: Item,
}

impl Applications {
    pub(super) fn take_from(tables: &mut Item) -> Applications {
        let mut take = |section: &str| {
            let list = tables.remove(section).map(|list| list.node);
            let Some(Node::Array(tables)) = list else { return Vec::new() };
            tables.into_iter().map(Application::new).collect()
        };
        Applications { producers: take("producer"), consumers: take("consumer") }
    }
}

impl Application {
    fn new(mut keys: Item) -> Application {
        let name = name_of(&keys).to_owned();
        let uses = keys.elements(ImportedDeployment::USES).iter().filter_map(Item::text).map(str::to_owned).collect();
        keys.remove("name");
        keys.remove(ImportedDeployment::USES);
        Application { name, uses, keys }
    }
}

fn name_of(table: &Item) -> &str {
    table.get("name").and_then(Item::text).unwrap_or_default()
}

/// The indexes of the applications that a service stands for on a destination: the one with its name, or else each that uses the
/// destination and has other keys than an earlier one. `None` stands for the service's own keys alone.
fn applications_of(service: &Item, destination: &str, all: &[Application]) -> Vec<Option<usize>> {
    // A program has its own settings, and a share group has others than a consumer group.
    if is_program(service) || service.get("share_group").is_some() {
        return vec![None];
    }
    if let Some(index) = all.iter().position(|it| it.name == name_of(service)) {
        return vec![Some(index)];
    }
    let mut known = BTreeSet::new();
    let is_user = |it: &Application| it.uses.is_empty() || it.uses.iter().any(|name| name == destination);
    let users = (0..all.len()).filter(|index| is_user(&all[*index]) && known.insert(to_toml(&all[*index].keys)));
    let users: Vec<Option<usize>> = users.map(Some).collect();
    if users.is_empty() { vec![None] } else { users }
}

/// Expands all services. Returns whether one has parts, or `None` after an error.
pub(super) fn expand(
    document: &mut Item,
    applications: &Applications,
    assumed: &mut Vec<String>,
    report: &mut Report,
) -> Option<bool> {
    let services = || ["producer", "consumer"].into_iter().flat_map(|section| document.elements(section));
    if report.imported.is_none() && !services().any(has_pattern) {
        return Some(false);
    }
    let mut expander = Expander {
        destinations: destinations(document, report)?,
        names: services().map(|service| name_of(service).to_owned()).collect(),
        undescribed: IndexSet::new(),
    };
    let mut families = IndexMap::new();
    for (section, applications) in [("producer", &applications.producers), ("consumer", &applications.consumers)] {
        let Some(tables) = document.list_mut(section) else { continue };
        for table in std::mem::take(tables) {
            let parts = match section {
                "producer" => expander.producers(&table, applications, report)?,
                _ => expander.consumers(&table, applications, report)?,
            };
            if parts.iter().any(|part| name_of(part) != name_of(&table)) {
                families
                    .insert(name_of(&table).to_owned(), Vec::from_iter(parts.iter().map(|it| name_of(it).to_owned())));
            }
            tables.extend(parts);
        }
    }
    document.list_mut("fault").into_iter().flatten().for_each(|fault| name_parts(fault, &families));
    if report.imported.is_some() && !expander.undescribed.is_empty() {
        let names = Vec::from_iter(expander.undescribed).join(" and ");
        assumed.push(format!("the clients' default settings for {names}"));
    }
    Some(!families.is_empty())
}

fn has_pattern(service: &Item) -> bool {
    let of_kind = |kind: &str| service.get(kind).into_iter().chain(service.elements(&format!("{kind}s")));
    KINDS.into_iter().flat_map(of_kind).filter_map(Item::text).any(is_pattern)
}

/// A topic or a queue.
struct Destination {
    /// One of [`KINDS`].
    kind: &'static str,
    name: String,
    partitions: i64,
    /// Whether a table declares it. Such a queue is in RabbitMQ's default virtual host, even if its name has a `/`.
    has_table: bool,
}

fn destinations(document: &Item, report: &mut Report) -> Option<Vec<Destination>> {
    let mut all = Vec::new();
    for kind in KINDS {
        for table in document.elements(kind) {
            let partitions = table.get("partitions").and_then(Item::integer).unwrap_or(1);
            let partitions = partitions.clamp(1, limits::INTERNAL_PARTITIONS.into());
            all.push(Destination { kind, name: name_of(table).to_owned(), partitions, has_table: true });
        }
    }
    let further = systems::of_system(cluster::system(document, report)?).further_queues(document, report);
    all.extend(further.into_iter().map(|name| Destination { kind: "queue", name, partitions: 1, has_table: false }));
    Some(all)
}

struct Expander {
    destinations: Vec<Destination>,
    /// The names of all services so far.
    names: BTreeSet<String>,
    /// The built-in services of which a part stands for no application.
    undescribed: IndexSet<String>,
}

impl Expander {
    /// Whether a text has a `*`, and is not the name of a queue.
    fn is_pattern(&self, text: &str) -> bool {
        is_pattern(text) && self.destinations.iter().all(|it| it.name != text)
    }

    /// The names that a text stands for.
    fn resolve(&self, kind: &str, item: &Item, report: &mut Report) -> Option<Vec<String>> {
        let text = item.text().unwrap_or_default();
        if !self.is_pattern(text) {
            return Some(vec![text.to_owned()]);
        }
        let declared = |kind: &str| {
            Vec::from_iter(self.destinations.iter().filter(|it| it.kind == kind).map(|it| it.name.as_str()))
        };
        let found = matching(text, kind, &declared(kind)).map_err(|mut problem| {
            if let Some(other) =
                KINDS.into_iter().find(|other| declared(kind).is_empty() && !declared(other).is_empty())
            {
                problem.help =
                    Some(format!("the cluster has only {other}s: write `{other}`, or `{other}s` in a consumer"));
            }
            problem
        });
        Some(report.check(item.span, found)?.into_iter().map(str::to_owned).collect())
    }

    fn partitions(&self, name: &str) -> i64 {
        self.destinations.iter().find(|it| it.name == name).map_or(1, |it| it.partitions)
    }

    /// The topics share the rate by their partitions, and the applications of one topic equally.
    fn producers(&mut self, table: &Item, applications: &[Application], report: &mut Report) -> Option<Vec<Item>> {
        let target = KINDS.into_iter().find_map(|kind| Some((kind, table.get(kind)?)));
        // A program writes where it likes, so the reader refuses its pattern.
        let pattern =
            target.filter(|(_, item)| item.text().is_some_and(|it| self.is_pattern(it)) && !is_program(table));
        let names = match pattern {
            Some((kind, item)) => self.resolve(kind, item, report)?,
            None => vec![target.and_then(|(_, item)| item.text()).unwrap_or_default().to_owned()],
        };
        let mut whole = table.clone();
        rates::convert_bytes(&mut whole, report)?;
        let all_partitions: i64 = names.iter().map(|name| self.partitions(name)).sum();
        let mut parts = Vec::new();
        for name in &names {
            let (users, partitions) = (applications_of(table, name, applications), self.partitions(name));
            for user in &users {
                let application = user.map(|index| &applications[index]);
                let suffixes = [pattern.map(|_| name), application.filter(|_| users.len() > 1).map(|it| &it.name)];
                let mut part = self.part(&whole, application, suffixes.map(|it| it.map(String::as_str)));
                if names.len() * users.len() > 1 {
                    rates::scale(&mut part, partitions as f64 / (all_partitions * users.len() as i64) as f64);
                }
                if let Some((kind, _)) = pattern {
                    part.set(kind, Node::Text(name.clone()));
                    let keys = partitions * KEYS_PER_PARTITION;
                    if part.get(KEYS.name()).is_none() && keys > i64::from(KEYS.default_value()) {
                        part.set(KEYS.name(), Node::Integer(keys));
                    }
                }
                parts.push(part);
            }
        }
        Some(parts)
    }

    /// Each part reads all the topics of one application. A connection to RabbitMQ reaches the queues of one virtual host.
    fn consumers(&mut self, table: &Item, applications: &[Application], report: &mut Report) -> Option<Vec<Item>> {
        let is_list_of_names = |list: &[Item]| !list.is_empty() && list.iter().all(|it| it.text().is_some());
        let Some(kind) = KINDS.into_iter().find(|kind| is_list_of_names(table.elements(&format!("{kind}s")))) else {
            let users = applications_of(table, "", applications);
            return Some(vec![self.part(table, users[0].map(|index| &applications[index]), [None; 2])]);
        };
        let key = format!("{kind}s");
        let mut lists: IndexMap<(Option<usize>, Option<String>), Vec<Item>> = IndexMap::new();
        let mut known = BTreeSet::new();
        for entry in table.elements(&key) {
            let is_matched = entry.text().is_some_and(|it| self.is_pattern(it));
            for name in self.resolve(kind, entry, report)? {
                // The reader reports a name that is listed twice.
                if !known.insert(name.clone()) && is_matched {
                    continue;
                }
                let has_table = self.destinations.iter().any(|it| it.name == name && it.has_table);
                let may_have_vhost = is_matched && !is_program(table) && !has_table;
                let vhost = if may_have_vhost { name.split_once('/').map(|(vhost, _)| vhost) } else { None };
                for user in applications_of(table, &name, applications) {
                    let item = Item { span: entry.span, node: Node::Text(name.clone()) };
                    lists.entry((user, vhost.map(str::to_owned))).or_default().push(item);
                }
            }
        }
        let has_parts = lists.len() > 1;
        let mut parts = Vec::new();
        for ((user, vhost), list) in lists {
            let application = user.map(|index| &applications[index]);
            let suffixes =
                if has_parts { [application.map(|it| it.name.as_str()), vhost.as_deref()] } else { [None; 2] };
            let mut part = self.part(table, application, suffixes);
            part.set(&key, Node::Array(list));
            parts.push(part);
        }
        Some(parts)
    }

    /// A copy of a service with the keys of an application, and with these words after its name.
    fn part(&mut self, service: &Item, application: Option<&Application>, suffixes: [Option<&str>; 2]) -> Item {
        let mut part = service.clone();
        match application {
            Some(application) => merge::fill(&mut part, &application.keys),
            None if is_program(service) => {}
            None => _ = self.undescribed.insert(name_of(service).to_owned()),
        }
        if suffixes.iter().any(Option::is_some) && !name_of(service).is_empty() {
            let words = Vec::from_iter([name_of(service)].into_iter().chain(suffixes.into_iter().flatten()));
            part.set("name", Node::Text(free_name(&words.join("-"), &mut self.names)));
        }
        part
    }
}

/// Replaces the name of a service in a fault's selectors by the names of its parts.
fn name_parts(fault: &mut Item, families: &IndexMap<String, Vec<String>>) {
    for key in ["node", "from", "to"] {
        let Some(selector) = fault.get_mut(key) else { continue };
        let listed = match &selector.node {
            Node::Array(items) => items.clone(),
            _ => vec![selector.clone()],
        };
        let parts_of = |item: &Item| families.get(item.text()?);
        if listed.iter().all(|item| parts_of(item).is_none()) {
            continue;
        }
        let expanded = listed.iter().flat_map(|item| match parts_of(item) {
            Some(parts) => parts.iter().map(|name| Item { span: item.span, node: Node::Text(name.clone()) }).collect(),
            None => vec![item.clone()],
        });
        selector.node = Node::Array(expanded.collect());
    }
}

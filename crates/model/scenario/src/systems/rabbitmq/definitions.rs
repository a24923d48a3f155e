//! Reads `definitions` and `vhosts` of `[cluster]`, and makes the file's queues and exchanges known to the other tables.

use std::collections::BTreeSet;

use plan::rabbitmq::{PlanDefinitions, qualified_name};
use plan::tables::cluster::rabbitmq;
use plan::tables::queue::routing::STANDARD_EXCHANGES;
use plan::{Consumer, ExchangeType, Machines, Problem, QueueType, Queueing, Size, limits};
use rabbitmq_definitions::{Definitions, Kind, Version, VirtualHostEntry, table_to_json};

use super::{arguments, policies};
use crate::read::input::content::content;
use crate::read::reader::Reader;
use crate::syntax::document::Item;
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::Spanned;

/// The definitions before their references are checked.
pub(super) struct Source {
    definitions: Definitions,
    /// The file's name, for errors.
    file: String,
    span: Span,
}

pub(super) fn read(reader: &mut Reader, cluster: &mut Table<'_>, version: Version) -> Source {
    let span = cluster.value_span(if cluster.has(rabbitmq::DEFINITIONS) {
        rabbitmq::DEFINITIONS.name()
    } else {
        rabbitmq::VHOSTS.name()
    });
    let mut source = Source { definitions: Definitions::default(), file: "`definitions`".into(), span };
    if let Some(entry) = cluster.entry(rabbitmq::DEFINITIONS) {
        reader.record_location("cluster.definitions", entry.span);
        let name = entry.item.text().or_else(|| entry.item.get("file")?.text());
        source.file = name.map_or(source.file, str::to_owned);
        let text = content(&entry.item, "definitions", &mut reader.report, |_, _| {});
        let parsed = text.map(|text| Definitions::parse(&text, None, version).map_err(|it| source.problem(&it)));
        match parsed.and_then(|parsed| reader.report.check(span, parsed)) {
            Some(definitions) => source.definitions = definitions,
            None => reader.names.lacks_definitions = true,
        }
    }
    let names = cluster.elements(rabbitmq::VHOSTS, &mut reader.report);
    for Spanned { value: name, span } in names.unwrap_or_default().into_iter().take(limits::QUEUES + 1) {
        if !(1..=255).contains(&name.len()) || name.contains(char::is_control) {
            let message = "the name of a virtual host must have 1 to 255 bytes, and no control character";
            reader.report.error(span, Problem::new(message));
        } else if source.definitions.vhost(&name).is_none() {
            source.definitions.vhosts.push(VirtualHostEntry::new(&name));
        }
    }
    source
}

/// The queues of `definitions`, as the scenario names them.
pub(super) fn queue_names(document: &Item, report: &mut Report) -> Option<Vec<String>> {
    let cluster = document.get("cluster")?;
    let text = content(cluster.get(rabbitmq::DEFINITIONS.name())?, "definitions", report, |_, _| {})?;
    let parse = |version| Definitions::parse(&text, None, version).ok();
    let definitions = parse(Version::V4_2).or_else(|| parse(Version::V3_10))?;
    let default_vhost = cluster.get("config").and_then(|config| config.get("default_vhost")?.text()).unwrap_or("/");
    Some(definitions.queues.iter().map(|queue| qualified_name(default_vhost, &queue.vhost, &queue.name)).collect())
}

impl Source {
    fn problem(&self, reason: &str) -> Problem {
        Problem::new(format!("{}: {reason}", self.file))
    }
}

/// Reads `[[policy]]`, checks the file's references, and declares its names. Also returns the span for later errors.
pub(super) fn declare(
    reader: &mut Reader,
    root: &mut Table<'_>,
    mut source: Source,
    cluster: &Machines,
    version: Version,
) -> (PlanDefinitions, Span) {
    let ([.., default_vhost], users) = (cluster.amqp_login(), cluster.amqp_users(&reader.plan.users));
    let checked = check_size(&source.definitions).and_then(|()| check(&source.definitions, &default_vhost, &users));
    reader.report.check(source.span, checked.map_err(|reason| source.problem(&reason)));
    policies::read(reader, root, &mut source.definitions, &default_vhost, version);
    let (definitions, name) = (&source.definitions, |vhost, name| qualified_name(&default_vhost, vhost, name));
    for queue in &definitions.queues {
        reader.names.queues.insert(name(&queue.vhost, &queue.name));
        reader.record_location(format!("queue.{}", name(&queue.vhost, &queue.name)), source.span);
    }
    for exchange in &definitions.exchanges {
        let known = ExchangeType::ALL.iter().find(|(known, _)| *known == exchange.exchange_type);
        reader.names.exchanges.extend(known.map(|(_, it)| (name(&exchange.vhost, &exchange.name), *it)));
    }
    for vhost in definitions.vhosts.iter().filter(|vhost| vhost.name != default_vhost) {
        reader.names.exchanges.extend(STANDARD_EXCHANGES.map(|(local, it)| (name(&vhost.name, local), it)));
        reader.names.vhosts.push(vhost.name.clone());
    }
    (PlanDefinitions::new(source.definitions, &default_vhost), source.span)
}

fn check_size(definitions: &Definitions) -> Result<(), String> {
    let Definitions { vhosts, policies, operator_policies, queues, exchanges, bindings, .. } = definitions;
    let counts =
        [vhosts.len(), policies.len() + operator_policies.len(), queues.len(), exchanges.len(), bindings.len()];
    for (count, kind) in counts.into_iter().zip(["virtual hosts", "policies", "queues", "exchanges", "bindings"]) {
        if count > limits::QUEUES {
            return Err(format!("there are {count} {kind}, and the limit of a scenario is {}", limits::QUEUES));
        }
    }
    // A plan has the definitions in this form, and is read again.
    match definitions.to_json().to_string().len() as u64 <= limits::INPUT_FILE_BYTES {
        true => Ok(()),
        false => Err(format!("with all defaults, the entries have more than {}", Size(limits::INPUT_FILE_BYTES))),
    }
}

/// Checks that the file has all that its entries name, and that each entity has a name of its own in the plan.
fn check(definitions: &Definitions, default_vhost: &str, users: &[(String, String)]) -> Result<(), String> {
    if default_vhost != "/" && definitions.vhost("/").is_some() {
        return Err(format!(
            "a scenario with the virtual host `/` cannot set `default_vhost`; leave it out, and name the queues of \
             `{default_vhost}` as {default_vhost}/NAME"
        ));
    }
    let check_vhost = |subject: &dyn std::fmt::Display, vhost: &str| {
        let exists = vhost == default_vhost || definitions.vhost(vhost).is_some();
        if exists { Ok(()) } else { Err(format!("{subject}: \"vhosts\" does not list that virtual host")) }
    };
    for permission in &definitions.permissions {
        let [user, vhost] = ["user", "vhost"].map(|key| permission[key].as_str().unwrap_or_default());
        let subject = format!("permission of '{user}' in vhost '{vhost}'");
        check_vhost(&subject, vhost)?;
        if users.iter().all(|(name, _)| name != user) && definitions.users.iter().all(|it| it["name"] != user) {
            return Err(format!("{subject}: \"users\" does not list that user"));
        }
    }
    for policy in definitions.policies.iter().chain(&definitions.operator_policies) {
        check_vhost(&format!("policy '{}' in vhost '{}'", policy.name, policy.vhost), &policy.vhost)?;
    }
    let names = PlanDefinitions::new(definitions.clone(), default_vhost);
    let check_entity = |subject: &dyn std::fmt::Display, vhost: &str, name: &str| {
        let qualified = qualified_name(default_vhost, vhost, name);
        check_vhost(subject, vhost)?;
        match names.split(&qualified) {
            (Some(other), _) if other != vhost => Err(format!("{subject}: `{qualified}` names one in vhost '{other}'")),
            _ => Ok(()),
        }
    };
    definitions.exchanges.iter().try_for_each(|it| check_entity(it, &it.vhost, &it.name))?;
    for queue in &definitions.queues {
        check_entity(queue, &queue.vhost, &queue.name)?;
        let is_quorum = definitions.kind_of(queue) == Kind::Quorum;
        if is_quorum && (!queue.durable || queue.auto_delete) {
            return Err(format!("{queue}: a quorum queue must be durable, and cannot be auto-delete"));
        }
        let queue_type = if is_quorum { QueueType::Quorum } else { QueueType::Classic };
        for (name, value) in table_to_json(&queue.arguments).as_object().into_iter().flatten() {
            arguments::check_imported(name, value, queue_type).map_err(|reason| format!("{queue}: {reason}"))?;
        }
    }
    let queues: BTreeSet<_> = definitions.queues.iter().map(|it| (&it.vhost, &it.name)).collect();
    let exchanges: BTreeSet<_> = definitions.exchanges.iter().map(|it| (&it.vhost, &it.name)).collect();
    for binding in &definitions.bindings {
        check_vhost(binding, &binding.vhost)?;
        for (name, is_exchange) in [(&binding.source, true), (&binding.destination, binding.to_exchange)] {
            let (list, known) = if is_exchange { ("exchanges", &exchanges) } else { ("queues", &queues) };
            let is_standard = is_exchange && STANDARD_EXCHANGES.iter().any(|(standard, _)| standard == name);
            if !is_standard && !known.contains(&(&binding.vhost, name)) {
                return Err(format!("{binding}: \"{list}\" does not list '{name}'"));
            }
        }
    }
    Ok(())
}

/// Checks that the scenario's routes stay in the default virtual host, and each built-in consumer in one virtual host.
pub(super) fn check_tables(
    reader: &mut Reader,
    span: Span,
    definitions: &PlanDefinitions,
    queueing: &Queueing,
    consumers: &[Consumer],
) {
    let vhost_of = |name| definitions.split(name).0;
    let ends = queueing.bindings.iter().flat_map(|binding| [&binding.exchange, &binding.destination]);
    let mut problems = Vec::new();
    let mut targets = ends.chain(queueing.exchanges.iter().flat_map(|exchange| &exchange.alternate));
    if let Some(name) = targets.find(|name| vhost_of(name).is_some()) {
        let message =
            format!("[[binding]] and [[exchange]] belong to the default virtual host, and cannot name `{name}`");
        problems.push(Problem::with_help(message, "add the route to the definitions file"));
    }
    for consumer in consumers.iter().filter(|consumer| consumer.program.is_none()) {
        let copies = consumer.failures.destinations();
        let vhosts: BTreeSet<_> = consumer.topics.iter().map(String::as_str).chain(copies).map(vhost_of).collect();
        if vhosts.len() > 1 {
            let message = format!("the consumer `{}` names queues of several virtual hosts", consumer.name);
            problems.push(Problem::with_help(message, "a connection opens one: write a [[consumer]] for each"));
        }
    }
    problems.into_iter().for_each(|problem| reader.report.error(span, problem));
}

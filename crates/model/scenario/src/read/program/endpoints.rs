//! Reads `aliases`, and checks host names and placeholders once all endpoints are known.

use std::fmt::Display;

use plan::diagnostic::unknown;
use plan::keys::TypedKey;
use plan::tables::cluster;
use plan::{Alias, Endpoint, Plan, Problem, limits, placeholders};

use crate::names::rules::is_valid_name;
use crate::read::fields::ReadKey;
use crate::read::reader::{AliasOwner, Mentions, Reader};
use crate::syntax::document::Item;
use crate::syntax::span::Span;
use crate::table::Table;
use crate::table::report::Report;
use crate::table::values::{Read, Spanned};

/// The longest name that DNS can carry.
const MAX_HOST_BYTES: usize = 253;

impl ReadKey for Vec<Alias> {
    fn read_key(reader: &mut Reader, table: &mut Table<'_>, key: &TypedKey<Self>, item: &Item) -> Option<Self> {
        let owner = if key.declaration.is(&cluster::keys::ALIASES.declaration) {
            AliasOwner::Cluster
        } else {
            AliasOwner::Named(table.text("name").unwrap_or_default().to_owned())
        };
        let texts = Vec::<Spanned<String>>::read(item, &mut reader.report)?;
        if texts.len() > limits::ALIASES {
            let message = format!("there are {} `aliases`, and the limit is {}", texts.len(), limits::ALIASES);
            reader.report.error(table.key_span(key), Problem::new(message));
            return None;
        }
        let read = |Spanned { value, span }: Spanned<String>| {
            let alias = reader.report.check(span, parse_alias(&value))?;
            reader.mentions.aliases.push((owner.clone(), Spanned { value: alias.clone(), span }));
            Some(alias)
        };
        Some(texts.into_iter().filter_map(read).collect())
    }
}

fn parse_alias(text: &str) -> Result<Alias, Problem> {
    let invalid = |help: &str| Problem::with_help(format!("`{text}` cannot be an alias"), help);
    let form = || invalid("write HOST or HOST:PORT, such as \"db\" or \"kafka:29092\"");
    let (host, port) = match text.split_once(':') {
        Some((host, port)) => (host, Some(port.parse().ok().filter(|port| *port > 0).ok_or_else(form)?)),
        None => (text, None),
    };
    let host = host.to_ascii_lowercase();
    if !is_valid_name(&host) || host.len() > MAX_HOST_BYTES || host.split('.').any(str::is_empty) {
        Err(form())
    } else if host.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
        Err(invalid("the simulation assigns the IP addresses: write a host name"))
    } else if host == "localhost" && port.is_none() {
        Err(invalid("`localhost` leads to every declared port anyway; write \"localhost:PORT\" for another port"))
    } else {
        Ok(Alias { host, port })
    }
}

/// Notes the placeholders in a text that name an endpoint, which may be declared later in the file.
pub(crate) fn note_placeholders(reader: &mut Reader, text: &str, span: Span) {
    let names = placeholders::find(text).map(|(_, name)| name);
    let of_endpoints = names.filter(|it| placeholders::split(it).is_some_and(|(_, name)| is_valid_name(name)));
    reader.mentions.placeholders.extend(of_endpoints.map(|name| Spanned { value: name.to_owned(), span }));
}

/// Reports the placeholders that have no value, and the aliases that lead to two places.
pub(crate) fn check(plan: &Plan, mentions: &Mentions, report: &mut Report) {
    let endpoints = plan.endpoints();
    for Spanned { value, span } in &mentions.placeholders {
        report.check(*span, check_placeholder(&endpoints, value));
    }
    for (index, (owner, Spanned { value, span })) in mentions.aliases.iter().enumerate() {
        report.check(*span, check_alias(plan, &endpoints, (owner, value), &mentions.aliases[..index]));
    }
}

fn check_placeholder(endpoints: &[Endpoint], placeholder: &str) -> Result<(), Problem> {
    let (part, name) = placeholders::split(placeholder).expect("only such placeholders are noted");
    let Some(endpoint) = endpoints.iter().find(|endpoint| endpoint.name == name) else {
        let problem = unknown("service, server or stub", name, endpoints.iter().map(|it| it.name.as_str()));
        let add = || Some(format!("add a [[service]], a [[server]] or a [[stub]] named \"{name}\""));
        return Err(Problem { help: problem.help.or_else(add), ..problem });
    };
    let help = match part {
        _ if placeholders::part_of(endpoint, part).is_some() => return Ok(()),
        "jdbc" => "only a [[server]] with the preset of an SQL database has a JDBC URL".to_owned(),
        _ if endpoint.port.is_none() => format!("give `{name}` a `port`"),
        _ => format!("write the URL with `{{host:{name}}}` and `{{port:{name}}}`"),
    };
    Err(Problem::with_help(format!("`{{{placeholder}}}` has no value"), help))
}

fn check_alias(
    plan: &Plan,
    endpoints: &[Endpoint],
    (owner, alias): (&AliasOwner, &Alias),
    earlier: &[(AliasOwner, Spanned<Alias>)],
) -> Result<(), Problem> {
    let conflict = |other: &dyn Display| {
        Err(Problem::with_help(
            format!("`{alias}` leads to {other} already"),
            "a host name leads to one place, unless each of its aliases has a port",
        ))
    };
    let is_owner = |endpoint: &Endpoint| matches!(owner, AliasOwner::Named(name) if *name == endpoint.name);
    if alias.port.is_some() && endpoints.iter().any(|it| is_owner(it) && it.port.is_none()) {
        return Err(Problem::with_help(format!("`{alias}` leads to no port"), format!("give {owner} a `port`")));
    }
    let is_local = alias.host == "localhost";
    let is_taken = |endpoint: &&Endpoint| match is_local {
        true => endpoint.port == alias.port,
        false => endpoint.name.eq_ignore_ascii_case(&alias.host),
    };
    if let Some(other) = endpoints.iter().filter(|it| !is_owner(it)).find(is_taken) {
        return conflict(&format!("`{}`", other.name));
    }
    if is_local
        && *owner != AliasOwner::Cluster
        && plan.has_cluster()
        && alias.port == Some(plan.system().client_port())
    {
        return conflict(&AliasOwner::Cluster);
    }
    let is_own_name = endpoints.iter().any(|it| is_owner(it) && it.name == alias.host);
    if let Some(node) = plan.nodes().iter().find(|node| !is_own_name && node.eq_ignore_ascii_case(&alias.host)) {
        return conflict(&format!("the node `{node}`"));
    }
    let collides = |(other, it): &&(AliasOwner, Spanned<Alias>)| {
        it.value == *alias || other != owner && it.value.host == alias.host && it.value.port.and(alias.port).is_none()
    };
    earlier.iter().find(collides).map_or(Ok(()), |(other, _)| conflict(other))
}

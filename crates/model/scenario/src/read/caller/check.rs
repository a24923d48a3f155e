//! Checks the callers against the rest of the plan: the places to which their URLs lead, and their volume.

use plan::diagnostic::unknown;
use plan::input::{Fields, SetupResponse};
use plan::{Caller, Plan, Problem, limits};

use crate::syntax::document::Item;
use crate::table::report::Report;

pub(crate) fn check(document: &Item, plan: &Plan, report: &mut Report) {
    // A placeholder without a value has its own error.
    let has_errors = !report.is_empty();
    for (caller, table) in plan.callers.iter().zip(document.elements("caller")).filter(|_| !has_errors) {
        report.check(table.get("url").unwrap_or(table).span, check_url(plan, caller));
        for (request, table) in caller.setup.iter().zip(table.elements("setup")) {
            report.check(table.get("url").unwrap_or(table).span, check_url(plan, request));
        }
        report.check(table.span, check_responses(caller.setup.first().unwrap_or(caller)));
        report.check(table.get("rate").unwrap_or(table).span, check_volume(plan, caller));
    }
}

fn check_url(plan: &Plan, caller: &Caller) -> Result<(), Problem> {
    let (url, endpoints) = (caller.parse_url(plan)?, plan.endpoints());
    let named: Vec<_> = endpoints.iter().filter(|endpoint| url.names(endpoint)).collect();
    let by_name = "write \"{url:NAME}/PATH\" with the name of a [[service]] or a [[stub]]";
    let endpoint = match named[..] {
        [endpoint] => endpoint,
        [] if !url.is_local() => {
            let problem = unknown("host", &url.host, endpoints.iter().map(|endpoint| endpoint.name.as_str()));
            return Err(Problem { help: problem.help.or_else(|| Some(by_name.to_owned())), ..problem });
        }
        [] => return Err(Problem::with_help(format!("no service or stub has `port = {}`", url.port), by_name)),
        _ => return Err(Problem::with_help(format!("`{}` leads to several places", url.authority()), by_name)),
    };
    let name = &endpoint.name;
    if let Some((scheme, _)) = endpoint.url.as_ref().and_then(|it| it.split_once("://")).filter(|it| it.0 != "http") {
        return Err(Problem::with_help(format!("`{name}` speaks {scheme}, and a caller only HTTP"), by_name));
    }
    // A program may listen on further ports, but a URL without a port has more likely forgotten it.
    let may_be_further_port = plan.stub(name).is_none() && url.authority() != url.host;
    match endpoint.port {
        Some(port) if !url.has_port_of(endpoint) && !may_be_further_port => Err(Problem::with_help(
            format!("`{name}` listens on port {port}, not on {}", url.port),
            format!("write \"{{url:{name}}}{}\"", url.target),
        )),
        _ => Ok(()),
    }
}

/// The first request of a caller cannot use a response.
fn check_responses(first: &Caller) -> Result<(), Problem> {
    let texts = first.headers.values().chain(&first.body).chain([&first.url]).map(String::as_str);
    let name =
        texts.chain(first.fields.iter().flat_map(Fields::templates)).flat_map(SetupResponse::placeholders).next();
    let help = "add the request that returns this value to the start of `setup`";
    name.map_or(Ok(()), |name| Err(Problem::with_help(format!("no request precedes `{{{name}}}`"), help)))
}

fn check_volume(plan: &Plan, caller: &Caller) -> Result<(), Problem> {
    let of_node = plan.phases.producers_stop().nanos() / caller.rate.interval().nanos().max(1);
    let (requests, limit) = (of_node.saturating_mul(caller.count.into()), limits::CALLS);
    let message = format!("`{}` would send {requests} requests, and the limit is {limit}", caller.name);
    (requests <= limit).then_some(()).ok_or(Problem::with_help(message, "lower `rate` or `count`, or shorten [phases]"))
}

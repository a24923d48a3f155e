//! Checks the entries of `[expect]` that concern programs and flows.
//!
//! Flows and programs are not oracles: each listed flow is checked whatever `always` says, and a program that fails ends the run.

use plan::diagnostic::unknown;
use plan::{Flow, Problem, Program};

/// The problem with an entry that names the violations of flows or programs where only an oracle is valid.
pub(crate) fn not_an_oracle(slug: &str) -> Option<Problem> {
    let help = match slug.split('/').next()? {
        Flow::SLUG | "flows" => {
            "each entry of `flows` is checked, whatever `always` says; violation = [\"flow\"] expects one to fail"
        }
        plan::Query::SLUG => "each of a server's `checks` is judged, whatever `always` says",
        Program::SLUG => {
            "a program that does not keep running ends the run, which cannot be expected or allowed; \
             `allow` takes \"program/unavailable\" and \"program/stalled\""
        }
        _ => return None,
    };
    Some(Problem::with_help(format!("`{slug}` is not an oracle"), help))
}

/// Checks an entry of `allow` that begins with `program`: a failure to recover or a protocol error, optionally followed by a service. Without
/// `services`, any name is valid.
pub(crate) fn check_program_allowance(slug: &str, services: Option<&[String]>) -> Result<(), Problem> {
    let mut stems =
        [Program::UNAVAILABLE, Program::STALLED, Program::REQUEST_LOOP, Program::PROTOCOL_ERROR].into_iter();
    if stems.clone().any(|stem| stem == slug) {
        return Ok(());
    }
    match (stems.find_map(|stem| slug.strip_prefix(stem)?.strip_prefix('/')), services) {
        (None, _) => not_an_oracle(slug).map_or(Ok(()), Err),
        (Some(service), Some(known)) if !known.iter().any(|it| it == service) => {
            Err(unknown("service", service, known.iter().map(String::as_str)))
        }
        _ => Ok(()),
    }
}

/// Checks an entry of `allow` that begins with `flow`: an anomaly, optionally followed by the ends of a flow.
pub(crate) fn check_allowance(slug: &str, flows: &[Flow]) -> Result<(), Problem> {
    let Some(anomaly) = slug.split('/').nth(1) else {
        let help = "remove the flow, change its `times`, or allow one anomaly, such as \"flow/dead-lettered\"";
        return Err(Problem::with_help("with `flow` allowed, no flow could fail", help));
    };
    let stem = format!("{}/{anomaly}", Flow::SLUG);
    let known = Flow::ANOMALIES.iter().map(|it| it.slug);
    if !known.clone().any(|it| it == stem) {
        return Err(unknown("anomaly", &stem, known));
    }
    // Only a run shows the places in which a difference can be.
    if stem == plan::Reference::SIGNATURE {
        return Ok(());
    }
    let signatures: Vec<String> = flows.iter().map(|flow| format!("{stem}/{}", flow.signature_suffix())).collect();
    match signatures.iter().any(|signature| format!("{signature}/").starts_with(&format!("{slug}/"))) {
        true => Ok(()),
        false => Err(unknown("signature", slug, signatures.iter().map(String::as_str))),
    }
}

//! `odradek fault`, `state` and `verdict`: HTTP clients of the control API of `odradek serve --control`.

use std::io::Write;
use std::time::Duration;

use runner::Status;
use runner::error::CliError;
use runner::files::lines::json_line;
use serde::de::DeserializeOwned;
use serve::control::api;
use serve::control::api::{
    ActiveFault, ErrorResponse, FaultRequest, HealResponse, Kind, NodeState, QueueState, SharedStoreState,
    StateResponse, Unchecked, Verdict, Violation,
};

use crate::arguments::{self, Control, Fault, FaultKind};
use crate::output;

/// The environment variable with the default for `--control`.
const ADDRESS_ENV: &str = "ODRADEK_CONTROL";
/// The environment variable with the bearer token, which allows requests from other machines.
pub(super) const TOKEN_ENV: &str = "ODRADEK_CONTROL_TOKEN";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// The HTTP method and body of a request.
enum Request<'a> {
    /// With the parameters of the URL.
    Get(Vec<(&'a str, &'a str)>),
    Delete,
    Post(&'a FaultRequest),
}

/// Sends a request to the control API and parses the JSON response.
fn send_request<T: DeserializeOwned>(control: &Control, path: &str, request: &Request) -> Result<T, CliError> {
    let address = control.control.clone().or_else(|| std::env::var(ADDRESS_ENV).ok()).ok_or_else(|| {
        let help = "help: start one with `odradek serve --control 127.0.0.1:9190`, and give the same address here";
        CliError::input(format!("error: missing cluster address: pass --control or set {ADDRESS_ENV}\n{help}"))
    })?;
    let agent = ureq::Agent::new_with_config(
        ureq::Agent::config_builder()
            .timeout_global(Some(REQUEST_TIMEOUT))
            .http_status_as_error(false)
            .proxy(None)
            .build(),
    );
    let url = format!("http://{}{path}", address.trim_start_matches("http://").trim_end_matches('/'));
    let token = std::env::var(TOKEN_ENV).map(|token| format!("Bearer {token}")).unwrap_or_default();
    let response = match request {
        Request::Get(parameters) => {
            agent.get(&url).query_pairs(parameters.iter().copied()).header("Authorization", &token).call()
        }
        Request::Delete => agent.delete(&url).header("Authorization", &token).call(),
        Request::Post(fault_request) => {
            let body = serde_json::to_string(fault_request).expect("the value serializes to JSON");
            agent.post(&url).header("Authorization", &token).header("Content-Type", "application/json").send(body)
        }
    };
    let no_response = |error: ureq::Error| {
        let help = "help: is `odradek serve --control` running there?";
        CliError::input(format!("error: no response from {address}: {error}\n{help}"))
    };
    let mut response = response.map_err(no_response)?;
    let is_success = response.status().is_success();
    let text = response.body_mut().read_to_string().map_err(no_response)?;
    if !is_success {
        let message = serde_json::from_str(&text).map_or(text, |message: ErrorResponse| message.error);
        return Err(CliError::input(format!("error: {message}")));
    }
    let invalid_response =
        |error| CliError::input(format!("error: invalid response from {address}, which may not be odradek: {error}"));
    serde_json::from_str(&text).map_err(invalid_response)
}

/// Injects a fault, or heals all faults.
pub fn fault(arguments: &Fault) -> Result<Status, CliError> {
    let kind = match arguments.kind {
        FaultKind::Crash => Kind::Crash,
        FaultKind::Shutdown => Kind::Shutdown,
        FaultKind::Pause => Kind::Pause,
        FaultKind::Isolate => Kind::Isolate,
        FaultKind::Partition => Kind::Partition,
        FaultKind::SlowLink => Kind::SlowLink,
        FaultKind::Heal => return heal(&arguments.control),
    };
    let node = arguments.node.clone().unwrap_or_default();
    let body = FaultRequest {
        kind,
        node,
        to: arguments.to.clone(),
        latency: arguments.latency.clone(),
        lasts: arguments.lasts.clone(),
    };
    let active_fault: ActiveFault = send_request(&arguments.control, api::FAULTS, &Request::Post(&body))?;
    let until =
        arguments.lasts.as_ref().map_or("until `odradek fault heal`".to_owned(), |lasts| format!("for {lasts}"));
    print(arguments.control.json, &active_fault, || {
        format!("{} hits {} {until}\n", active_fault.fault, active_fault.nodes.join(", "))
    })?;
    Ok(Status::Good)
}

fn heal(control: &Control) -> Result<Status, CliError> {
    let healed: HealResponse = send_request(control, api::FAULTS, &Request::Delete)?;
    print(control.json, &healed, || match healed.ended.as_slice() {
        [] => "there was no fault\n".to_owned(),
        ended => format!("ended {}\n", ended.join(", ")),
    })?;
    Ok(Status::Good)
}

/// Prints the cluster's nodes, faults, and partitions or queues.
pub fn state(control: &Control) -> Result<Status, CliError> {
    let state: StateResponse = send_request(control, api::STATE, &Request::Get(Vec::new()))?;
    print(control.json, &state, || describe(&state))?;
    Ok(Status::Good)
}

fn describe(response: &StateResponse) -> String {
    let state = &response.state;
    let list = |ids: &[i32]| ids.iter().map(i32::to_string).collect::<Vec<_>>().join(",");
    let mut lines = vec![
        if state.healthy { "healthy" } else { "not healthy" }.to_owned(),
        match (&response.shared_store, &response.queueing) {
            (Some(store), _) => format!("lock held by {}", store.lock_holder.as_deref().unwrap_or("no broker")),
            (None, Some(queueing)) => {
                format!("metadata leader {}", queueing.metadata_leader.as_deref().unwrap_or("none"))
            }
            (None, None) => format!("controller {}", state.controller.as_deref().unwrap_or("none")),
        },
    ];
    lines.extend(state.nodes.iter().map(|node| describe_node(node, response.shared_store.as_ref())));
    lines.extend(state.faults.iter().map(|fault| format!("{:<12} hits {}", fault.fault, fault.nodes.join(", "))));
    lines.extend(state.partitions.iter().map(|it| {
        let leader = it.leader.map_or("none".to_owned(), |id| id.to_string());
        let name = format!("{}/{}", it.topic, it.partition);
        format!(
            "{name:<24} leader {leader}, epoch {}, ISR {} of {}",
            it.leader_epoch,
            list(&it.isr),
            list(&it.replicas)
        )
    }));
    let queues = response.queueing.iter().flat_map(|queueing| &queueing.queues);
    lines.extend(queues.map(|queue| describe_queue(queue, response.shared_store.is_none())));
    lines.join("\n") + "\n"
}

fn describe_node(NodeState { name, state }: &NodeState, store: Option<&SharedStoreState>) -> String {
    let role = match store {
        Some(store) if store.primary.as_ref() == Some(name) => ", primary",
        Some(store) if store.standbys.contains(name) => ", standby",
        Some(_) if name.starts_with("broker-") && state != "down" => ", former primary that has not noticed yet",
        _ => "",
    };
    format!("{name:<12} {state}{role}")
}

/// ActiveMQ's queues have no type or leader of their own.
fn describe_queue(queue: &QueueState, has_own_leader: bool) -> String {
    let QueueState { name, queue_type, ready, unacked, consumers, .. } = queue;
    let (name, leader) = (state::one_line(name), queue.leader.as_deref().unwrap_or("none"));
    let placement = if has_own_leader { format!("{queue_type}, leader {leader}, ") } else { String::new() };
    format!("{name:<24} {placement}ready {ready}, unacked {unacked}, consumers {consumers}")
}

/// Fetches and prints the cluster's verdict.
pub fn verdict(arguments: &arguments::Verdict) -> Result<Status, CliError> {
    let parameters = arguments.allow.iter().map(|signature| ("allow", signature.as_str())).collect();
    let verdict: Verdict = send_request(&arguments.control, api::VERDICT, &Request::Get(parameters))?;
    print_verdict(&verdict, arguments.control.json)
}

/// Prints a verdict. The exit status is 1 if it has a violation or is incomplete.
pub(super) fn print_verdict(verdict: &Verdict, json: bool) -> Result<Status, CliError> {
    print(json, verdict, || describe_verdict(verdict))?;
    Ok(if verdict.violations.is_empty() && !verdict.incomplete { Status::Good } else { Status::Failed })
}

fn describe_verdict(verdict: &Verdict) -> String {
    let mut lines = Vec::new();
    for Violation { signature, summary, at, .. } in &verdict.violations {
        lines.push(format!("FAIL: {signature} at {at:.3}s: {}", state::one_line(summary)));
    }
    for Unchecked { signature, summary } in &verdict.unchecked {
        lines.push(format!("INCOMPLETE: {signature}: {}", state::one_line(summary)));
    }
    if verdict.incomplete {
        lines.push("help: end the faults and ask again once the cluster is healthy, or pass --allow SIGNATURE".into());
    } else if verdict.violations.iter().any(|violation| violation.oracle == "lost-write") {
        lines.push("help: if your settings are meant to permit a loss, pass --allow SIGNATURE".into());
    } else if lines.is_empty() && verdict.facts == 0 {
        lines.push("NOTHING to judge yet".into());
    } else if lines.is_empty() {
        let allowed =
            verdict.allowed.iter().map(|(signature, count)| format!("; {count} lost as allowed ({signature})"));
        lines.push(format!(
            "PASS: {} facts, and nothing that must not happen{}",
            verdict.facts,
            allowed.collect::<String>()
        ));
    }
    lines.join("\n") + "\n"
}

fn print(json: bool, response: &impl serde::Serialize, text: impl FnOnce() -> String) -> Result<(), CliError> {
    let text = if json { json_line(response)? } else { text() };
    Ok(output::stdout().write_all(text.as_bytes())?)
}

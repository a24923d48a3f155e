//! Starts a program with its command and environment.

use std::ffi::OsString;
use std::time::Duration;

use harness::context::RunContext;
use host::Host;
use indexmap::IndexMap;
use processes::environment::{CONTAINER_DEFAULTS, DEFAULTS, INHERITED, SERVER_SPIN_LIMIT, SPIN_LIMIT, SPIN_VARIABLE};
use processes::{Failure, Folder};

use super::node::Node;
use crate::HasPrograms;

/// Starts the node's program in its working folder.
pub fn start(host: &Host, run: &RunContext, node: &Node, folder: &Folder) -> Result<tracer::Program, Failure> {
    let of_original = node.original().map(|original| original.program());
    let (plan, program) = (&*run.plan, of_original.as_ref().unwrap_or(&node.program));
    if let Some(keys) = program.container.as_ref().filter(|_| node.name == host.name()) {
        let renewed =
            if keys.recreate { folder.overlay.replace_container() } else { folder.overlay.restart_container() };
        renewed.map_err(|error| Failure::of_folder(program, &error))?;
    }
    let mut env = default_variables(node);
    env.extend(program.env.iter().map(|(name, value)| (name.as_str(), node.expand(plan, value).into())));
    if plan.uses_tls() && node.original().is_none() {
        // A server's client finds the server's files.
        if node.name == host.name() {
            super::tls::write_authority(run, folder).map_err(|error| Failure::of_folder(program, &error))?;
        }
        let trust = super::tls::trust_variables(|name| Some(env.get(name)?.to_string_lossy().into_owned()));
        env.extend(trust.into_iter().map(|(name, value)| (name, value.into())));
    }
    let prefix = node.container.iter().flat_map(|container| &container.prefix).cloned();
    let words = prefix.chain(program.words().map(|word| node.expand(plan, word)));
    let options = tracer::Options {
        command: folder.locations.show_command(words),
        env: env.into_iter().map(|(name, value)| (name.into(), folder.locations.show_variable(name, value))).collect(),
        dir: folder.source.clone(),
        host_name: node.name.to_string(),
        hosts: run.directory().hosts.clone(),
        seed: host.entropy("program").below(u64::MAX),
        has_other_random_bytes: plan.learning == Some(plan::Learning::OtherRandomNumbers),
        spin_limit: spin_limit(if plan.server(&program.service).is_some() { SERVER_SPIN_LIMIT } else { SPIN_LIMIT })?,
        // A plan has no loops of servers, original brokers and health checks.
        loops: node.owner.is_none().then(|| program.loops.iter().map(to_loop).collect()),
    };
    if let Some(container) = &node.container {
        let started = tracer::Program::start_in_container(&options, &folder.overlay, &container.process);
        return started.map_err(|error| Failure::of_start(program, &error));
    }
    if node.original().is_none() {
        folder.project.borrow_mut().add_named(program);
    }
    // The files in the working folder are listed when the program opens them.
    for word in node.program.command.iter().filter(|word| word.starts_with("../") || word.starts_with('/')) {
        if folder.source.join(word).is_file() && plan.server(&program.service).is_none_or(|it| it.preset.is_none()) {
            run.programs().log.borrow_mut().add_input(&program.service, word.clone(), None);
        }
    }
    let start = if node.owner.is_some() { tracer::Program::start_as_ordinary_user } else { tracer::Program::start_in };
    start(&options, &folder.overlay).map_err(|error| Failure::of_start(program, &error))
}

fn to_loop((address, wait): (&u64, &plan::Duration)) -> tracer::Loop {
    tracer::Loop { address: *address, longest_wait: Duration::from_nanos(wait.nanos()) }
}

/// The variables that a node's program has unless the scenario sets them.
fn default_variables(node: &Node) -> IndexMap<&str, OsString> {
    let Some(container) = &node.container else {
        let fixed = DEFAULTS.map(|(name, value)| (name, value.into()));
        return inherited().chain(fixed).chain([("TMPDIR", Folder::shown_temporary().into())]).collect();
    };
    let of_image = container.env.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let all = CONTAINER_DEFAULTS.into_iter().chain([("HOSTNAME", node.name.as_str())]).chain(of_image);
    all.map(|(name, value)| (name, value.into())).collect()
}

/// The variables of `INHERITED` that are set.
pub fn inherited<'a>() -> impl Iterator<Item = (&'a str, OsString)> {
    INHERITED.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?)))
}

fn spin_limit(default: Duration) -> Result<Duration, Failure> {
    let Some(value) = std::env::var_os(SPIN_VARIABLE) else { return Ok(default) };
    let seconds = value.to_str().and_then(|text| text.parse().ok()).filter(|seconds| *seconds > 0.0);
    seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok()).ok_or_else(|| {
        let message = format!("{SPIN_VARIABLE} is `{}`", value.display());
        Failure::Start(plan::InputError::new(message, "set it to a positive number of seconds"))
    })
}

//! Describes the process of a service as it runs on this machine: its command, its folder and its variables.

use std::collections::BTreeMap;

use plan::limits::PROGRAM_NODES;
use plan::placeholders;

use super::file_system::FileSystem;
use super::unapplied::{self, Runtime};
use super::{command, startup};
use crate::Message;
use crate::application::{Process, health_command};
use crate::formats::compose::service::Service;
use crate::formats::compose::variable::Variable;
use crate::formats::compose::variables::UNKNOWN;

/// The variables that locate the image's runtimes. A program gets those of this machine.
const RUNTIME_VARIABLES: [&str; 6] = ["PATH", "HOME", "JAVA_HOME", "VIRTUAL_ENV", "LD_LIBRARY_PATH", "GEM_HOME"];

pub(super) fn read(service: &Service, files: &FileSystem<'_>, warnings: &mut Vec<Message>) -> Process {
    let count = service.replicas().map_err(|error| warnings.push(error)).map_or(1, |count| count.value);
    let mut warn = |text: String| warnings.push(Message::new(service.location.clone(), text));
    if count > PROGRAM_NODES {
        warn(format!("`{}` gets {PROGRAM_NODES} replicas, which is the limit", service.name));
    }
    warnings.extend(unapplied::warnings(service, Runtime::Host));
    let dir = files.dir();
    let original = command::of_container(service, &files.image);
    let command = command::on_this_machine(&original, files);
    let env = environment(service, files, warnings);
    let health = command::on_this_machine(&health_command(&startup::health_test(service).unwrap_or_default()), files);
    Process { health, command, original, dir, env, volumes: Vec::new(), count: count.min(PROGRAM_NODES) }
}

/// Extends the problem of a variable without a value by its effect on `place`.
pub(super) fn empty_variable(problem: Message, place: &str, service: &Service) -> Message {
    Message { text: format!("{}, and is empty in {place} of `{}`", problem.text, service.name), ..problem }
}

/// The variables that compose passes to a service's container.
pub(super) fn variables(service: &Service, warnings: &mut Vec<Message>) -> BTreeMap<String, String> {
    let mut env = BTreeMap::new();
    for (name, Variable { text, .. }) in &service.environment {
        let is_placeholder = |it: &str| placeholders::NAMES.contains(&it) || placeholders::split(it).is_some();
        if let Some(problem) = text.resolved().err().filter(|_| text.value.contains(UNKNOWN)) {
            warnings.push(match text.is_absent {
                true => Message {
                    text: format!("{name} of `{}` is left out, because {}", service.name, problem.text),
                    ..problem
                },
                false => empty_variable(problem, name, service),
            });
        } else if let Some((_, found)) = placeholders::find(&text.value).find(|(_, it)| is_placeholder(it)) {
            let message = format!("`{{{found}}}` in {name} is a placeholder in a scenario, and will be replaced");
            warnings.push(Message::new(text.location.clone(), message));
        }
        env.extend(text.or_empty().map(|value| (name.clone(), value)));
    }
    env
}

fn environment(service: &Service, files: &FileSystem<'_>, warnings: &mut Vec<Message>) -> Vec<(String, String)> {
    let mut env = files.image.env.clone();
    env.retain(|_, value| !value.contains(UNKNOWN));
    env.extend(variables(service, warnings));
    env.retain(|name, _| !RUNTIME_VARIABLES.contains(&name.as_str()));
    let adapted = |value: &String| {
        let is_path = value.starts_with('/') && files.is_of_project(value);
        is_path.then(|| files.locate(value)).flatten().unwrap_or_else(|| value.clone())
    };
    env.into_iter().map(|(name, value)| (name, adapted(&value))).collect()
}

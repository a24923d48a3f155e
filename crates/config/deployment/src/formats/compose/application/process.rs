//! Describes the process of a service as it runs on this machine: its command, its folder and its variables.

use std::collections::BTreeMap;

use plan::program::placeholders;
use scenario::limits::PROGRAM_NODES;

use super::command;
use super::file_system::FileSystem;
use crate::Message;
use crate::application::Process;
use crate::formats::compose::service::Service;
use crate::formats::compose::variables::UNKNOWN;

/// The variables that locate the image's runtimes. A program gets those of this machine.
const RUNTIME_VARIABLES: [&str; 6] = ["PATH", "HOME", "JAVA_HOME", "VIRTUAL_ENV", "LD_LIBRARY_PATH", "GEM_HOME"];
/// The attributes that change what a program can reach, and are not applied.
const UNAPPLIED: [&str; 4] = ["secrets", "extra_hosts", "volumes_from", "post_start"];

pub(super) fn read(service: &Service, files: &FileSystem<'_>, warnings: &mut Vec<Message>) -> Process {
    let count = service.replicas().map_err(|error| warnings.push(error)).map_or(1, |count| count.value);
    let mut warn = |text: String| warnings.push(Message::new(service.location.clone(), text));
    if count > PROGRAM_NODES {
        warn(format!("`{}` gets {PROGRAM_NODES} replicas, which is the limit", service.name));
    }
    for key in UNAPPLIED.iter().filter(|key| service.attributes(key).next().is_some()) {
        warn(format!("`{key}` of `{}` is not applied", service.name));
    }
    let dir = files.dir();
    let original = command::of_container(service, &files.image);
    let command = command::on_this_machine(&original, files);
    let env = environment(service, files, warnings);
    Process { command, original, dir, env, volumes: Vec::new(), count: count.min(PROGRAM_NODES) }
}

fn environment(service: &Service, files: &FileSystem<'_>, warnings: &mut Vec<Message>) -> Vec<(String, String)> {
    let of_image = files.image.env.iter().filter(|(_, value)| !value.contains(UNKNOWN));
    let mut env: BTreeMap<&String, &String> = of_image.collect();
    for (name, variable) in &service.environment {
        let text = &variable.text;
        let is_placeholder = |it: &str| placeholders::NAMES.contains(&it) || placeholders::split(it).is_some();
        if let Some(problem) = text.resolved().err().filter(|_| text.value.contains(UNKNOWN)) {
            let text = format!("{name} of `{}` is left out, because {}", service.name, problem.text);
            warnings.push(Message { text, ..problem });
            continue;
        } else if let Some((_, found)) = placeholders::find(&text.value).find(|(_, it)| is_placeholder(it)) {
            let message = format!("`{{{found}}}` in {name} is a placeholder in a scenario, and will be replaced");
            warnings.push(Message::new(text.location.clone(), message));
        }
        env.insert(name, &text.value);
    }
    env.retain(|name, _| !RUNTIME_VARIABLES.contains(&name.as_str()));
    let adapted = |value: &String| {
        let is_path = value.starts_with('/') && files.is_of_project(value);
        is_path.then(|| files.locate(value)).flatten().unwrap_or_else(|| value.clone())
    };
    env.into_iter().map(|(name, value)| (name.clone(), adapted(value))).collect()
}

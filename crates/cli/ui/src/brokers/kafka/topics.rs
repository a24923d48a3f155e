//! Generates a scenario from the topics that a file or a folder declares, for `new --topics`.

use std::collections::BTreeMap;
use std::path::Path;

use deployment::kafka::Topic;
use deployment::{Deployment, Syntax};
use plan::{Scope, System};
use runner::error::CliError;
use scenario::{DescribedCluster, DescribedTopic};

use crate::arguments::New;
use crate::deployment_files;
use crate::deployment_files::kafka::{error, kafka_cluster, remarks};

/// Generates the scenario, and prints the warnings about the files.
///
/// # Errors
/// If another system is chosen, or the files are invalid or declare no topic.
pub fn topics(New { name, system, .. }: &New, path: &Path) -> Result<String, CliError> {
    if *system != System::Kafka {
        return Err(CliError::input(format!(
            "error: --topics describes a Kafka cluster, and cannot be used with --system {system}"
        )));
    }
    let options = deployment_files::default_options();
    if path.is_dir() {
        return from_deployment(name, path, &deployment_files::read(&[path.to_owned()], &options)?);
    }
    let input = deployment_files::input(path, deployment_files::text(path)?);
    if deployment::syntax_of(&input) == Syntax::Structured {
        return from_deployment(name, path, &deployment_files::read_inputs(&[input], &options)?);
    }
    let cluster = DescribedCluster::read(name, &input.text).map_err(|problem| CliError::problem(path, &problem))?;
    for warning in &cluster.warnings {
        errln!("warning: {}: {warning}", path.display());
    }
    Ok(cluster.scenario)
}

fn from_deployment(name: &str, path: &Path, deployment: &Deployment) -> Result<String, CliError> {
    let declared = kafka_cluster(deployment)?.topics.iter().filter_map(|it| Some((it.name.clone(), described(it)?)));
    let topics: BTreeMap<String, DescribedTopic> = declared.collect();
    if topics.is_empty() {
        return Err(error(deployment, "no topics found\nhelp: for the brokers' settings, use --properties"));
    }
    remarks(deployment).for_each(|remark| errln!("warning: {remark}"));
    // A comment of the scenario must stay on one line.
    let comments = remarks(deployment).map(|it| format!("{}: {}", it.location, it.text).replace(char::is_control, " "));
    let cluster = DescribedCluster::from_topics(name, &topics, comments.collect());
    let mut scenario = cluster.map_err(|problem| CliError::problem(path, &problem))?.scenario;
    let ignored: Vec<String> = remarks(deployment).filter_map(deployment::Message::ignored_entry).collect();
    if !ignored.is_empty() {
        scenario += &format!("ignored_settings = {}\n", plan::write::string_array(&ignored));
    }
    Ok(scenario)
}

/// `None` for an assumed topic.
fn described(topic: &Topic) -> Option<DescribedTopic> {
    let line = topic.origin.location()?.line;
    let mut described = DescribedTopic::new(line, topic.partitions.value, topic.replication.value as usize);
    described.replicas = (0..).zip(topic.assignment.iter().cloned()).collect();
    for (name, entry) in &topic.settings.entries {
        if let Some(value) = plan::kafka::setting(Scope::Topic, name).and_then(|it| it.read(&entry.value).ok()?) {
            described.config.set(name, value);
        }
    }
    Some(described)
}

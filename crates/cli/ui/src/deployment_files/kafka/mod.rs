//! Takes the settings for a scenario from the formats that `assess` reads.

mod settings;
mod settings_file;

use deployment::{Cluster, Deployment, Message, kafka};

pub use self::settings::{Imported, settings};
pub use self::settings_file::SettingsFile;
use runner::error::CliError;

fn kafka_cluster(deployment: &Deployment) -> Result<&kafka::Cluster, CliError> {
    match &deployment.cluster {
        Cluster::Kafka(cluster) => Ok(cluster),
        Cluster::RabbitMq(_) => Err(error(deployment, "this describes RabbitMQ, and only Kafka's files are read here")),
        Cluster::ActiveMq(_) => Err(error(deployment, "this describes ActiveMQ, and only Kafka's files are read here")),
    }
}

/// An error about the files as a whole.
fn error(deployment: &Deployment, text: &str) -> CliError {
    let file = deployment.files.first().map_or("", |file| &file.path);
    CliError::refusal(format!("{file}: {text}"))
}

/// The lines that have no effect or are not applied.
fn remarks(deployment: &Deployment) -> impl Iterator<Item = &Message> {
    deployment.ineffective.iter().chain(&deployment.warnings)
}

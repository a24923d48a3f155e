//! Reads files that a test holds in memory.

use std::collections::BTreeMap;
use std::path::PathBuf;

use odradek_deployment::{Cluster, Deployment, Input, Message, Options, kafka};

/// Reads `inputs`, which may refer to `others`. Each file is a path and a text.
pub fn try_read(inputs: &[(&str, &str)], others: &[(&str, &str)], options: &Options) -> Result<Deployment, Message> {
    let input = |(path, text): &(&str, &str)| Input { path: path.into(), text: (*text).into(), is_from_folder: false };
    let files: BTreeMap<PathBuf, String> =
        inputs.iter().chain(others).map(input).map(|it| (it.path, it.text)).collect();
    odradek_deployment::read(&inputs.iter().map(input).collect::<Vec<_>>(), &files, options)
}

/// Reads valid files with the default options.
pub fn read(inputs: &[(&str, &str)]) -> Deployment {
    try_read(inputs, &[], &Options::default()).unwrap_or_else(|error| panic!("{error}"))
}

/// The Kafka cluster of a deployment.
pub fn kafka(deployment: &Deployment) -> &kafka::Cluster {
    let Cluster::Kafka(cluster) = &deployment.cluster else { panic!("expected a Kafka cluster") };
    cluster
}

/// Reads files as if they had been found in a folder, with `cluster` as the value of `--cluster`.
pub fn read_folder(files: &[(&str, &str)], cluster: Option<&str>) -> Result<Deployment, Message> {
    let input = |(path, text): &(&str, &str)| Input { path: path.into(), text: (*text).into(), is_from_folder: true };
    let texts: BTreeMap<PathBuf, String> = files.iter().map(input).map(|it| (it.path, it.text)).collect();
    let options = Options { cluster: cluster.map(str::to_owned), ..Options::default() };
    odradek_deployment::read(&files.iter().map(input).collect::<Vec<_>>(), &texts, &options)
}

/// The RabbitMQ cluster of a deployment.
pub fn rabbitmq(deployment: &Deployment) -> &odradek_deployment::rabbitmq::Cluster {
    let Cluster::RabbitMq(cluster) = &deployment.cluster else { panic!("expected a RabbitMQ cluster") };
    cluster
}

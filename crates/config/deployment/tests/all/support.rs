//! Reads files that a test holds in memory.

use std::collections::BTreeMap;
use std::path::PathBuf;

use odradek_deployment::{Cluster, Deployment, Input, Message, Options, kafka};

/// The files that the user has named, or that were found in a folder.
pub fn to_inputs(files: &[(&str, &str)], is_from_folder: bool) -> Vec<Input> {
    files.iter().map(|(path, text)| Input { path: path.into(), text: (*text).into(), is_from_folder }).collect()
}

/// The files that inputs may refer to.
pub fn by_path(files: &[(&str, &str)]) -> BTreeMap<PathBuf, String> {
    files.iter().map(|(path, text)| (path.into(), (*text).into())).collect()
}

/// Reads `inputs`, which may refer to `others`. Each file is a path and a text.
pub fn try_read(inputs: &[(&str, &str)], others: &[(&str, &str)], options: &Options) -> Result<Deployment, Message> {
    odradek_deployment::read(&to_inputs(inputs, false), &by_path(&[inputs, others].concat()), options)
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
    let options = Options { cluster: cluster.map(str::to_owned), ..Options::default() };
    odradek_deployment::read(&to_inputs(files, true), &by_path(files), &options)
}

/// The RabbitMQ cluster of a deployment.
pub fn rabbitmq(deployment: &Deployment) -> &odradek_deployment::rabbitmq::Cluster {
    let Cluster::RabbitMq(cluster) = &deployment.cluster else { panic!("expected a RabbitMQ cluster") };
    cluster
}

/// Reads valid or invalid files, with `cluster` as the value of `--cluster`.
pub fn choose(files: &[(&str, &str)], cluster: Option<&str>) -> Result<Deployment, Message> {
    try_read(files, &[], &Options { cluster: cluster.map(Into::into), ..Options::default() })
}

/// The line of each message.
pub fn lines(messages: &[Message]) -> Vec<usize> {
    messages.iter().map(|message| message.location.line).collect()
}

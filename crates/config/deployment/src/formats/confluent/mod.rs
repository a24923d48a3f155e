//! Reads the resources of Confluent for Kubernetes: `Kafka`, `KRaftController`, `Zookeeper` and `KafkaTopic`.

mod cluster;
mod overrides;
mod topic;

use super::kubernetes::objects::{Object, Objects};
use super::manifests::{self, group_of};
use super::{File, Format};
use crate::Message;
use crate::kafka::{Part, Platform};
use crate::reader::Reader;

pub(super) const FORMAT: Format = Format { name: "Confluent for Kubernetes manifest", recognises, read };

const GROUP: &str = "platform.confluent.io";
/// The owner of the operator's defaults.
const OPERATOR: &str = "Confluent for Kubernetes";
/// Each topic is compared with each cluster.
const MAX_CLUSTERS: usize = 100;

fn recognises(file: &File<'_>) -> bool {
    manifests::objects(file.yaml().unwrap_or_default()).any(|object| group_of(object) == Some(GROUP))
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let objects = Objects::new(files)?;
    let of_kind = |kind| objects.all.iter().filter(move |it| it.group == GROUP && it.kind == kind);
    let kafkas: Vec<&Object<'_>> = of_kind("Kafka").collect();
    if let Some(excess) = kafkas.get(MAX_CLUSTERS) {
        let text = format!("the files describe more than the limit of {MAX_CLUSTERS} clusters");
        return Err(Message::new(excess.location.clone(), text).help("name only the files of one cluster"));
    }
    for object in ["Kafka", "KRaftController", "Zookeeper", "KafkaTopic"].into_iter().flat_map(of_kind) {
        objects.check_unique(object)?;
        reader.take(object.node);
    }
    let quorums: Vec<&Object<'_>> = of_kind("KRaftController").chain(of_kind("Zookeeper")).collect();
    if let Some(quorum) = quorums.first().filter(|_| kafkas.is_empty()) {
        let text = format!("{} needs its Kafka resource, which has the brokers", quorum.title());
        return Err(Message::new(quorum.location.clone(), text).help("name the file of the Kafka resource too"));
    }
    let mut topics = vec![Vec::new(); kafkas.len().max(1)];
    for resource in of_kind("KafkaTopic") {
        match topic::owner(resource, &kafkas, &objects)? {
            Some(index) => topics[index].push(resource),
            None => {
                let text =
                    format!("{} is left out, because it belongs to no Kafka resource of the files", resource.title());
                let help = "name its cluster in `spec.kafkaClusterRef`, or assess it without the Kafka resource";
                reader.warnings.push(Message::new(resource.location.clone(), text).help(help));
            }
        }
    }
    for (index, resources) in topics.iter().enumerate() {
        let name = kafkas.get(index).map(|kafka| kafka.cluster_name(&kafkas));
        let mut part = Part::default();
        // The errors and remarks of a cluster that is not chosen would mislead.
        if kafkas.len() <= 1 || name.as_ref().map(|name| &name.value) == reader.options.cluster.as_ref() {
            part = kafkas.get(index).map_or(Ok(part), |kafka| cluster::read(kafka, &quorums, reader))?;
            part.topics = resources.iter().map(|resource| topic::read(resource, reader)).collect::<Result<_, _>>()?;
        }
        if name.is_some() || !part.topics.is_empty() {
            reader.kafka.push(Part { cluster: name, platform: Some(Platform::Confluent), ..part });
        }
    }
    Ok(())
}

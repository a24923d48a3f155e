//! Reads the plain workloads of Kubernetes that run a broker, with their ConfigMaps and volumes.

mod activemq;
mod cluster;
mod clusters;
mod commands;
mod environment;
mod files;
mod kafka;
mod member;
pub(super) mod objects;
mod program;
mod properties;
mod rabbitmq;
mod references;
mod samples;
mod storage;
mod topics;
mod workload;
mod zookeeper;

use std::collections::BTreeSet;

use self::member::Member;
use self::objects::{Object, Objects, items_at};
use self::program::Program;
use self::workload::{Container, pod_of};
use super::manifests;
use super::{File, Format};
use crate::kafka::Part;
use crate::reader::{Broker, Reader, Relation, Unread, kind_of};
use crate::shell::Budget;
use crate::syntax::yaml::Node;
use crate::{Location, Message};

pub(super) const FORMAT: Format = Format { name: "Kubernetes manifest", recognises, read };

/// The maximum work for all pods together, roughly in bytes of the texts that are expanded and copied.
const MAX_WORK: usize = 30_000_000;
/// Each container that runs a server is compared with each other one.
const MAX_SERVERS: usize = 200;

/// The remarks about one cluster, which are reported only if it is assessed.
#[derive(Default)]
struct Remarks {
    warnings: Vec<Message>,
    ineffective: Vec<Message>,
}

impl Remarks {
    fn extend(&mut self, other: &Remarks) {
        self.warnings.extend(other.warnings.iter().cloned());
        self.ineffective.extend(other.ineffective.iter().cloned());
    }

    fn report(mut self, broker: Broker, cluster: &str, reader: &mut Reader<'_>) {
        if reader.options.cluster.as_deref().is_none_or(|it| it == cluster || Broker::named(it) == Some(broker)) {
            reader.warnings.append(&mut self.warnings);
            reader.ineffective.append(&mut self.ineffective);
        }
    }
}

fn recognises(file: &File<'_>) -> bool {
    let has_pods =
        |object: &Node| kind_of(object) == Some("Pod") || object.path(&["spec", "template", "spec"]).is_some();
    manifests::objects(file.yaml().unwrap_or_default()).any(has_pods)
}

fn read(files: &[File<'_>], reader: &mut Reader<'_>) -> Result<(), Message> {
    let objects = Objects::new(files)?;
    let location = files[0].input.at(1);
    let budget = Budget::new(MAX_WORK, "the pods' scripts and files", location);
    let (mut servers, mut creators) = (Vec::new(), Vec::new());
    for object in objects.all.iter().filter(|object| pod_of(object).is_some() && objects.has_owner_of(object)) {
        reader.take(object.node);
    }
    for container in containers(&objects, &budget) {
        budget.location.replace(container.workload.location.clone());
        let process = match container.start(0) {
            Ok(process) => process,
            Err(error) => {
                budget.spend(0)?;
                match program::recognise(&container, &workload::Process::default()) {
                    Some(program) => report_unread(&container, program, error, reader),
                    None => reader.warnings.push(error),
                }
                continue;
            }
        };
        let is_init = items_at(container.pod, &["initContainers"]).iter().any(|it| std::ptr::eq(it, container.node));
        let program = program::recognise(&container, &process).filter(|_| !is_init && container.workload.kind != "Job");
        let hook = container.hook().unwrap_or_else(|error| {
            reader.warnings.push(error);
            None
        });
        // The script of a hook or of a Job may create topics or set policies.
        let is_tool =
            program.is_none() && (is_init || container.workload.kind == "Job") && program::has_tools(&container);
        let scripts = hook.iter().filter(|_| program.is_some()).chain(is_tool.then_some(&process));
        reader.warnings.extend(scripts.flat_map(|process| &process.unread).cloned());
        let is_creator = |process: &workload::Process| {
            program.is_some() || topics::are_created_by(process) || commands::change_rabbitmq(process)
        };
        let own: Vec<_> = [process].into_iter().chain(hook).filter(is_creator).collect();
        if !own.is_empty() {
            let used = references::used_by(container.workload, &objects);
            budget.spend(objects.all.len())?;
            used.into_iter().chain([container.workload]).for_each(|object| reader.take(object.node));
        }
        creators.extend(own.into_iter().map(|process| (container, process)));
        servers.extend(program.map(|program| (container, program)));
        if servers.len() > MAX_SERVERS {
            let text = format!("the files have more than the limit of {MAX_SERVERS} workloads that run a broker");
            return Err(
                Message::new(container.workload.location.clone(), text).help("name only the files of one cluster")
            );
        }
    }
    let (mut members, mut rabbits, mut others) = (Vec::new(), Vec::new(), Vec::new());
    for (container, program) in servers {
        budget.location.replace(container.workload.location.clone());
        let outcome =
            objects.check_unique(container.workload).and_then(|()| container.replicas()).and_then(|replicas| {
                match program {
                    _ if replicas.value == 0 => skip(&container, "has no pods", reader),
                    Program::RabbitMq => rabbits.push((container, replicas)),
                    Program::ActiveMq => others.push((container, replicas)),
                    Program::Kafka(image) => members.push(Member::new(container, image, false, &replicas)?),
                    Program::ZooKeeper(image) => members.push(Member::new(container, image, true, &replicas)?),
                }
                Ok(())
            });
        outcome.unwrap_or_else(|error| report_unread(&container, program, error, reader));
    }
    read_kafka(&members, &creators, reader)?;
    rabbitmq::read_all(&rabbits, &creators, reader);
    commands::report_others(files, &objects, &creators, !rabbits.is_empty(), reader);
    activemq::read_all(&others, reader);
    Ok(())
}

/// The containers that may run a server or create topics. Helm's tests are left out, as is a pod or workload
/// whose owner is in the files.
fn containers<'a>(objects: &'a Objects<'a>, budget: &'a Budget) -> impl Iterator<Item = Container<'a>> {
    let workloads = objects.all.iter().filter(move |object| !objects.has_owner_of(object) && !object.is_test());
    let pods = workloads.filter_map(|workload| Some((workload, pod_of(workload)?)));
    let all = pods.flat_map(move |(workload, pod)| {
        let nodes = items_at(pod, &["initContainers"]).iter().chain(items_at(pod, &["containers"]));
        nodes.map(move |node| Container { objects, budget, workload, pod, node })
    });
    all.filter(program::is_candidate)
}

fn read_kafka(
    members: &[Member<'_>],
    creators: &[(Container<'_>, workload::Process)],
    reader: &mut Reader<'_>,
) -> Result<(), Message> {
    let groups = clusters::group(members);
    let groups: Vec<Vec<&Member<'_>>> =
        groups.iter().map(|group| group.iter().map(|it| &members[*it]).collect()).collect();
    let brokers: Vec<&Object<'_>> = groups.iter().filter_map(|group| cluster::first_broker(group)).collect();
    for (group, broker) in groups.iter().zip(&brokers) {
        let (name, mut remarks) = (broker.cluster_name(&brokers), Remarks::default());
        let is_left_out = groups.len() > 1 && reader.options.cluster.as_ref() != Some(&name.value);
        let mut part = if is_left_out { Part::default() } else { cluster::read(group, &mut remarks)? };
        if !is_left_out {
            part.topics = topics::read(creators, group, members, &mut remarks);
        }
        remarks.report(Broker::Kafka, &name.value, reader);
        reader.kafka.push(Part { cluster: Some(name), ..part });
    }
    if groups.is_empty() {
        let mut remarks = Remarks::default();
        let topics = topics::read(creators, &[], members, &mut remarks);
        reader.warnings.append(&mut remarks.warnings);
        reader.kafka.extend((!topics.is_empty()).then(|| Part { topics, ..Part::default() }));
    }
    let used: BTreeSet<&Location> = groups.iter().flatten().map(|member| &member.container.node.location).collect();
    for member in members.iter().filter(|member| !used.contains(&member.container.node.location)) {
        if member.is_zookeeper() {
            skip(&member.container, "runs ZooKeeper, which no workload of Kafka in the files uses", reader);
        } else {
            let error = Message::new(
                member.container.workload.location.clone(),
                "no broker in the files uses these controllers",
            );
            report_unread(
                &member.container,
                Program::Kafka(&super::images::UNKNOWN_IMAGE),
                error.help("name the brokers' files too"),
                reader,
            );
        }
    }
    Ok(())
}

fn skip(container: &Container<'_>, reason: &str, reader: &mut Reader<'_>) {
    let workload = container.workload;
    reader.skipped.push(Message::new(workload.location.clone(), format!("{} {reason}", workload.title())));
}

/// Reports a workload that evidently runs a broker, with the reason why it cannot be read and a way round.
fn report_unread(container: &Container<'_>, program: Program, reason: Message, reader: &mut Reader<'_>) {
    let (broker, product, export) = match program {
        Program::RabbitMq => {
            (Broker::RabbitMq, "RabbitMQ", "rabbitmq.conf and the output of `rabbitmqctl export_definitions`")
        }
        Program::ActiveMq => (Broker::ActiveMq, "ActiveMQ", "the activemq.xml of a running pod"),
        Program::ZooKeeper(_) => (Broker::Kafka, "ZooKeeper", "the zoo.cfg and the server.properties of running pods"),
        Program::Kafka(_) => (
            Broker::Kafka,
            "Kafka",
            "the server.properties of the running pods, or the output of `kafka-configs --describe --all`",
        ),
    };
    let text = format!("{} runs {product} and cannot be read: {}", container.workload.title(), reason.text);
    let help =
        format!("{}in place of this file, name {export}", reason.help.map(|it| it + "; or, ").unwrap_or_default());
    let message = Message::new(reason.location, text).help(help);
    reader.take(container.workload.node);
    reader.unread.push(Unread { broker: Some(broker), relation: Relation::None, message });
}

//! Collects the names that a scenario declares, and checks references against them.

pub(crate) mod dialect;
pub(crate) mod program_faults;
mod queues;
pub(crate) mod rules;
pub(crate) mod undeclared;

use std::cell::RefCell;
use std::collections::BTreeSet;

use plan::diagnostic::unknown;
use plan::{Argument, Condition, Disk, ExchangeType, Function, Network, Problem, Selector, System, Target};
use sorted::{Map, Set};

use crate::help::dialect::Help;
use crate::help::foreign::Section;
use crate::names::dialect::Naming;
use crate::syntax::span::Span;
use crate::table::report::Report;
use plan::keys::Section as _;

use crate::WRITE_ERRORS;

/// All names that selectors and conditions may use.
pub(crate) struct Names {
    pub(crate) system: System,
    pub(crate) help: &'static dyn Help,
    pub(crate) dialect: &'static dyn Naming,
    pub(crate) brokers: u32,
    pub(crate) zookeepers: u32,
    pub(crate) controllers: u32,
    /// Whether brokers are the controllers.
    pub(crate) combined: bool,
    /// The number of partitions, by topic.
    pub(crate) topics: Map<String, u32>,
    /// The number of nodes, by client.
    pub(crate) clients: Map<String, u32>,
    /// The consumer groups and the share groups.
    pub(crate) groups: Set<String>,
    pub(crate) share_groups: Set<String>,
    /// Whether the cluster has the consumer protocol (KIP-848).
    pub(crate) has_consumer_protocol: bool,
    /// Whether the cluster has share groups (KIP-932).
    pub(crate) has_share_groups: bool,
    /// Consumers with a group, and all consumers of a queue broker.
    pub(crate) members: Set<String>,
    /// Consumers without a group.
    pub(crate) readers: Set<String>,
    pub(crate) faults: BTreeSet<String>,
    /// The number of nodes that faults add, by consumer.
    pub(crate) added_nodes: Map<String, u32>,
    /// Consumers that producers call directly, with the span of the `direct` value.
    pub(crate) direct_targets: Map<String, Span>,
    pub(crate) queues: Set<String>,
    /// Whether RabbitMQ's definitions file has an error, so that its queues and exchanges are unknown.
    pub(crate) lacks_definitions: bool,
    /// RabbitMQ's virtual hosts besides the default one.
    pub(crate) vhosts: Vec<String>,
    /// The queues of ActiveMQ's subscriptions.
    pub(crate) subscriptions: Set<String>,
    /// The declared and the standard exchanges.
    pub(crate) exchanges: Map<String, ExchangeType>,
    /// The span of `owner`, by queue.
    pub(crate) owner_spans: Map<String, Span>,
    /// Whether a queue broker's metadata store has a leader.
    pub(crate) has_metadata_leader: bool,
    /// The clients that have a `command`.
    pub(crate) programs: Set<String>,
    /// The clients that send HTTP requests.
    pub(crate) callers: Set<String>,
    /// The clients that are a `[[service]]`.
    pub(crate) services: Set<String>,
    /// Whether any service has a `command`, which is known before the services are read.
    pub(crate) has_programs: bool,
    /// The topics or queues that are named and not declared.
    pub(crate) undeclared: RefCell<BTreeSet<String>>,
    pub(crate) stubs: Set<String>,
    pub(crate) servers: Set<String>,
    /// The `checks` of all servers.
    pub(crate) checks: Set<String>,
    /// The facts that programs and stubs report.
    pub(crate) facts: Set<String>,
    /// The zones that have a node.
    pub(crate) zones: BTreeSet<String>,
    pub(crate) network: Network,
    pub(crate) disk: Disk,
}

/// A name in a selector that the scenario does not have.
pub(crate) struct UnknownNode<'a> {
    /// The expected kind of name, such as `node`.
    pub(crate) kind: &'a str,
    pub(crate) name: &'a str,
    /// The name in lower case, without its number.
    pub(crate) stem: &'a str,
    pub(crate) has_number: bool,
}

impl UnknownNode<'_> {
    /// Whether the name is meant for a machine that stores only metadata.
    pub(crate) fn means_metadata_node(&self) -> bool {
        matches!(self.stem, "zk" | "zookeeper" | "controller" | "controllers")
    }

    pub(crate) fn with_help(&self, help: &str) -> Problem {
        Problem::with_help(format!("unknown {} `{}`", self.kind, self.name), help)
    }
}

impl Names {
    /// No name is declared yet.
    pub(crate) fn new(help: &'static dyn Help, dialect: &'static dyn Naming) -> Names {
        Names {
            system: help.system(),
            help,
            dialect,
            brokers: 0,
            zookeepers: 0,
            controllers: 0,
            combined: false,
            topics: Map::new(),
            clients: Map::new(),
            groups: Set::new(),
            share_groups: Set::new(),
            has_consumer_protocol: false,
            has_share_groups: false,
            members: Set::new(),
            readers: Set::new(),
            faults: BTreeSet::new(),
            added_nodes: Map::new(),
            direct_targets: Map::new(),
            queues: Set::new(),
            lacks_definitions: false,
            vhosts: Vec::new(),
            subscriptions: Set::new(),
            exchanges: Map::new(),
            owner_spans: Map::new(),
            has_metadata_leader: false,
            programs: Set::new(),
            callers: Set::new(),
            services: Set::new(),
            has_programs: false,
            undeclared: RefCell::default(),
            stubs: Set::new(),
            servers: Set::new(),
            checks: Set::new(),
            facts: Set::new(),
            zones: BTreeSet::new(),
            network: Network::blank(),
            disk: Disk::blank(),
        }
    }

    /// Reports every name in a selector that the scenario does not have.
    pub(crate) fn check_selector(&self, selector: &Selector, span: Span, report: &mut Report) {
        selector.walk(&mut |part| {
            let result = self.dialect.check_selector(part).and_then(|()| match part {
                Selector::Node(name) => self.check_node(name),
                Selector::Group(name) => self.check_node_group(name),
                Selector::Zone(name) => self.check_zone(name),
                Selector::Leader(topic, partition) | Selector::Follower(topic, partition) => {
                    self.or_undeclared(topic, self.check_partition(topic, *partition))
                }
                Selector::GroupCoordinator(group) => self.check_group(group),
                Selector::ShareCoordinator(group, topic, partition) => {
                    self.check_share_group(group).and_then(|()| self.check_partition(topic, *partition))
                }
                Selector::QueueLeader(queue) | Selector::QueueFollower(queue) => self.check_any_queue(queue),
                Selector::MetadataLeader => self.check_metadata_leader(),
                _ => Ok(()),
            });
            report.check(span, result);
        });
    }

    /// Whether the selector has a name that `is_special`, such as `emitter`, and no client or stub is called so.
    pub(crate) fn uses(&self, selector: &Selector, is_special: fn(&str) -> bool) -> bool {
        let known = self.node_group_names();
        let mut found = false;
        selector.walk(&mut |part| {
            found |= matches!(part, Selector::Group(name) if is_special(name) && !known.contains(&name.as_str()));
        });
        found
    }

    /// Reports every name in a condition that the scenario does not have.
    pub(crate) fn check_condition(&self, condition: &Condition, span: Span, report: &mut Report) {
        for comparison in condition.comparisons() {
            report.check(span, self.check_target(comparison.function, &comparison.target));
        }
    }

    fn check_target(&self, function: &Function, target: &Target) -> Result<(), Problem> {
        self.dialect.check_observable(self, function, target)?;
        match (function.argument, target) {
            (_, Target::Cluster) => Ok(()),
            (_, Target::Events(kind, _)) => check_event(self.system, kind),
            (_, Target::Error(inner, error)) => {
                self.check_target(function, inner).and_then(|()| check_write_error(function, error))
            }
            (Argument::Records | Argument::QueueOrProducer | Argument::QueueOrConsumer, Target::Name(name))
                if self.callers.contains(name) && !self.topics.contains_key(name) && !self.queues.contains(name) =>
            {
                let message = format!("`{}` counts a broker's records, and `{name}` is a caller", function.name);
                Err(Problem::with_help(message, "check its requests with a flow from its fact"))
            }
            (_, Target::Partition(topic, partition)) => self.check_partition(topic, *partition),
            (_, Target::EveryPartition(topic)) => self.check_topic(topic),
            (Argument::Group, Target::Name(name)) if matches!(function.name, "ready" | "unacked" | "redelivered") => {
                self.check_share_group(name)
            }
            (Argument::Group, Target::Name(name)) => self.check_group(name),
            (Argument::Reader, Target::Name(name)) => self.check_reader(name),
            (Argument::Nodes, Target::Name(name)) => self.check_measured_nodes(function, name),
            (Argument::Fault, Target::Name(name)) => self.check_fault(name),
            (Argument::Records, Target::Name(name)) => self.check_topic_or_client(name),
            (Argument::Mark, Target::Name(name)) => check_mark(self.help, name),
            (Argument::Queue | Argument::QueueOrCluster, Target::Name(name)) => self.check_any_queue(name),
            (Argument::QueueOrProducer, Target::Name(name)) => self.check_queue_or_client(name, false),
            (Argument::QueueOrConsumer, Target::Name(name)) => self.check_queue_or_client(name, true),
            (_, Target::Name(name)) => self.check_topic(name),
        }
    }

    /// Checks that the nodes exist, and that the scenario limits the resource that the function measures.
    fn check_measured_nodes(&self, function: &Function, name: &str) -> Result<(), Problem> {
        self.check_nodes(name)?;
        let (is_limited, table, example) = match function.name {
            "disk-used" => (self.disk.size.is_some(), "disk", r#"size = "100MB""#),
            "disk-busy" => (self.disk.bandwidth.is_some(), "disk", r#"bandwidth = "100Mbit/s""#),
            _ => (self.network.card.is_some(), "network", r#"card = "100Mbit/s""#),
        };
        if is_limited {
            return Ok(());
        }
        let message = format!("`{}` is a share of a limit that this scenario does not set", function.name);
        Err(Problem::with_help(message, format!("add a key such as {example} to [{table}]")))
    }

    /// Checks that the topic is declared.
    pub(crate) fn check_topic(&self, name: &str) -> Result<(), Problem> {
        match self.topics.contains_key(name) {
            true => Ok(()),
            false => Err(unknown("topic", name, self.topics.keys().map(String::as_str))),
        }
    }

    fn check_partition(&self, topic: &str, partition: u32) -> Result<(), Problem> {
        self.check_topic(topic)?;
        match self.topics[topic] {
            count if partition < count => Ok(()),
            count => Err(Problem::new(format!(
                "topic `{topic}` has no partition {partition}: it has {count}, numbered from 0"
            ))),
        }
    }

    fn check_node(&self, name: &str) -> Result<(), Problem> {
        let (stem, number) = name.rsplit_once('-').unwrap_or((name, ""));
        let number: u32 = number.parse().unwrap_or(u32::MAX);
        let (first, count) = match stem {
            "broker" => (1, self.brokers),
            _ if let Some(count) = self.dialect.machine_count(self, name, stem)? => (1, count),
            _ if self.servers.contains(stem) => {
                let help = format!("a server is one node: write `{stem}`");
                return Err(Problem::with_help(format!("unknown node `{name}`"), help));
            }
            _ if self.stubs.contains(stem) => {
                return Err(Problem::with_help(
                    format!("unknown node `{name}`"),
                    format!("a stub is one node: write `{stem}`"),
                ));
            }
            _ => match self.clients.get(stem) {
                Some(count) => (0, *count),
                None => return Err(self.unknown_node("node", name, self.node_group_names())),
            },
        };
        if number >= first && number - first < count {
            return Ok(());
        }
        let range = match count {
            1 => format!("there is only `{stem}-{first}`"),
            _ => format!("there are `{stem}-{first}` to `{stem}-{}`", first + count.saturating_sub(1)),
        };
        Err(Problem::with_help(format!("unknown node `{name}`"), range))
    }

    /// The selectors for groups of nodes: machines, clients and stubs.
    pub(crate) fn node_group_names(&self) -> Vec<&str> {
        let groups = self.dialect.machine_groups(self).into_iter().chain(["clients"]);
        let servers = self.servers.iter().map(String::as_str);
        let groups =
            groups.chain((!self.servers.is_empty()).then_some(plan::Server::GROUP)).map(|it| it as &str).chain(servers);
        groups.chain(self.clients.keys().chain(&self.stubs).map(String::as_str)).collect()
    }

    fn check_zone(&self, name: &str) -> Result<(), Problem> {
        if self.zones.contains(name) {
            return Ok(());
        }
        let problem = unknown("zone", name, self.zones.iter().map(String::as_str));
        let first_zone = format!(
            "no node has a zone: write broker = [{{ id = 1, rack = \"{name}\" }}, ...] in [cluster], or `zones` in [network]"
        );
        Err(Problem { help: problem.help.or(Some(first_zone)), ..problem })
    }

    /// Checks the name of a node or of a group of nodes.
    pub(crate) fn check_nodes(&self, name: &str) -> Result<(), Problem> {
        if self.node_group_names().contains(&name) { Ok(()) } else { self.check_node(name) }
    }

    fn check_node_group(&self, name: &str) -> Result<(), Problem> {
        let mut known = self.node_group_names();
        if known.contains(&name) || Selector::is_emitter(name) || Selector::is_peer(name) {
            return Ok(());
        }
        known.extend(self.system.catalogue().selectors.iter().map(|selector| selector.name));
        Err(Section::Selectors.explain(self.help, name, self.unknown_node("node or selector", name, known)))
    }

    /// The problem for an unknown node or group. Suggests the node that it resembles, or else the nearest of `known`.
    fn unknown_node(&self, kind: &str, name: &str, known: Vec<&str>) -> Problem {
        let lower = name.to_ascii_lowercase();
        let stem = lower.trim_end_matches(|c: char| c.is_ascii_digit());
        let (number, stem) = (lower[stem.len()..].parse::<u32>(), stem.trim_end_matches(['-', '_', '.']));
        let node = UnknownNode { kind, name, stem, has_number: number.is_ok() };
        if let Some(problem) = self.dialect.explain_unknown_node(self, &node) {
            return problem;
        }
        let stem = match stem {
            "broker" | "kafka" | "rabbit" | "rabbitmq" | "activemq" => Some("broker"),
            "zk" | "zookeeper" => Some("zk"),
            "controller" => Some("controller"),
            _ => self.clients.keys().map(String::as_str).find(|client| client.eq_ignore_ascii_case(stem)),
        };
        let problem = unknown(kind, name, known.into_iter());
        let (Some(stem), Ok(number)) = (stem, number) else { return problem };
        let node = format!("{stem}-{number}");
        let help =
            self.check_node(&node).map_or_else(|absent| absent.help, |()| Some(format!("did you mean `{node}`?")));
        Problem { help, ..problem }
    }

    pub(crate) fn check_group(&self, name: &str) -> Result<(), Problem> {
        match self.groups.contains(name) {
            true => Ok(()),
            false => Err(unknown("consumer group", name, self.groups.iter().map(String::as_str))),
        }
    }

    fn check_share_group(&self, name: &str) -> Result<(), Problem> {
        match self.share_groups.contains(name) {
            true => Ok(()),
            false => Err(unknown("share group", name, self.share_groups.iter().map(String::as_str))),
        }
    }

    fn check_reader(&self, name: &str) -> Result<(), Problem> {
        match self.groups.contains(name) || self.readers.contains(name) {
            true => Ok(()),
            false => {
                let known = self.groups.iter().chain(&self.readers).map(String::as_str);
                Err(unknown("consumer group, or consumer without a group,", name, known))
            }
        }
    }

    fn check_fault(&self, name: &str) -> Result<(), Problem> {
        match self.faults.contains(name) {
            true => Ok(()),
            false => Err(unknown("fault id", name, self.faults.iter().map(String::as_str))),
        }
    }

    fn check_topic_or_client(&self, name: &str) -> Result<(), Problem> {
        match self.topics.contains_key(name) || self.clients.contains_key(name) {
            true => Ok(()),
            false => {
                let known = self.topics.keys().chain(self.clients.keys()).map(String::as_str);
                Err(unknown("topic or client", name, known))
            }
        }
    }
}

/// Checks that the mark exists.
pub(crate) fn check_mark(help: &dyn Help, name: &str) -> Result<(), Problem> {
    let system = help.system();
    match system.catalogue().has_mark(name) {
        true => Ok(()),
        false => {
            let problem = unknown("mark", name, system.catalogue().marks.iter().map(|mark| mark.slug));
            Err(Section::Marks.explain(help, name, problem))
        }
    }
}

/// Checks that the system has this kind of event.
fn check_event(system: System, kind: &str) -> Result<(), Problem> {
    if system.events().any(|event| event.name == kind) {
        return Ok(());
    }
    let problem = unknown("kind of event", kind, system.events().map(|event| event.name));
    Err(Problem { help: problem.help.or_else(|| Some("`odradek explain events` lists the kinds".into())), ..problem })
}

/// Checks that `function` can count the error with this name.
fn check_write_error(function: &Function, name: &str) -> Result<(), Problem> {
    let refusals_only = function.name == "refused";
    let known = || WRITE_ERRORS.iter().filter(|error| error.by_broker || !refusals_only).map(|error| error.name);
    match known().any(|error| error == name) {
        true => Ok(()),
        false => Err(unknown("write error", name, known())),
    }
}

//! Writes the example of a fault that the editor adds.

use plan::{Consumer, FaultForm, FaultGroup, FaultType, Plan, Takes};
use trace::{Name, Partition};

use super::fork::{CLIENT_OUTAGE, OUTAGE, is_client};
use crate::system::Support;

/// A partition, and the number of partitions in its topic.
pub(crate) type CountedPartition = (Partition, u32);

/// The parts of an example that depend on the kind of broker.
pub(crate) struct FaultExamples {
    /// The scenario with which a new one begins.
    pub new_scenario: &'static str,
    /// The request that a `hold` fault delays.
    pub api: &'static str,
    /// Chooses a partition of the plan, and prefers the selected one.
    pub partition: fn(&Plan, selected: Option<Partition>) -> Option<CountedPartition>,
    /// The selector of the broker to hit if no server is selected.
    pub leader: fn(Option<Partition>) -> String,
    /// The node whose disk holds a server's data.
    pub disk: fn(server: &str) -> String,
    /// Whether a `slow-consumer` fault can name a consumer.
    pub can_slow_down: fn(&Consumer) -> bool,
}

/// The selector for the leader of a partition or a queue, whose name may have any sign.
pub(crate) fn leader_of(name: &str) -> String {
    format!("leader({})", plan::quote_name(name))
}

/// The names that an example uses.
pub(crate) struct Targets {
    /// The selected node, or else the leader of the selected partition or queue.
    node: String,
    /// Like `node`, but never a client or a stub.
    server: String,
    /// The node whose disk holds the data.
    disk: String,
    client: String,
    consumer: String,
    partition: String,
    api: &'static str,
    brokers: u32,
    partitions: u32,
}

impl Targets {
    /// Takes the names from the selection where the plan has them, and otherwise from the plan.
    pub fn of(plan: &Plan, node: Option<Name>, partition: Option<Partition>) -> Targets {
        let examples = &Support::of(plan.system()).fault_examples;
        let chosen = (examples.partition)(plan, partition);
        let partition = chosen.map(|(partition, _)| partition);
        let leader = (examples.leader)(partition);
        let is_queue_leader = |node: &str| plan.queueing().queues.iter().any(|it| node == leader_of(&it.name));
        let node = node.map(|node| node.to_string()).filter(|it| plan.nodes().contains(it) || is_queue_leader(it));
        let server = node.clone().filter(|node| !is_client(plan, node) && plan.stub(node).is_none()).unwrap_or(leader);
        let selected_client = node.clone().filter(|node| is_client(plan, node));
        let is_selected = |name: &str| plan.group(name).zip(node.as_ref()).is_some_and(|(all, it)| all.contains(it));
        let consumers = || plan.consumers.iter().filter(|consumer| (examples.can_slow_down)(consumer));
        let consumer = consumers().find(|consumer| is_selected(&consumer.name)).or(consumers().next());
        Targets {
            disk: (examples.disk)(&server),
            client: selected_client.or_else(|| plan.group("clients")?.into_iter().next()).unwrap_or_default(),
            consumer: consumer.map(|consumer| consumer.name.clone()).unwrap_or_default(),
            partition: partition.map(|partition| partition.to_string()).unwrap_or_default(),
            api: examples.api,
            brokers: plan.machines().brokers,
            partitions: chosen.map_or(1, |(_, count)| count),
            node: node.unwrap_or_else(|| server.clone()),
            server,
        }
    }

    /// Writes the TOML for a fault of this kind.
    pub fn template(&self, form: &FaultForm) -> String {
        let fault_type = FaultType::parse(form.name).unwrap_or(FaultType::Crash);
        let node = match fault_type {
            FaultType::KillClient | FaultType::Hold => &self.client,
            FaultType::Crash | FaultType::NewAddress | FaultType::PowerLoss => &self.server,
            _ if fault_type.group() == FaultGroup::Disk => &self.disk,
            _ => &self.node,
        };
        let topic = self.partition.rsplit_once('/').map_or("", |(topic, _)| topic);
        let quoted = |text: &str| toml_edit::Value::from(text).to_string();
        let mut text = format!("kind = \"{}\"\n", form.name);
        let is_wanted = |name: &str| matches!(name, "for" | "down" | "jump");
        for parameter in form.parameters.iter().filter(|parameter| parameter.required || is_wanted(parameter.name)) {
            let value = match (parameter.takes, parameter.name) {
                (Takes::Selector, "nodes") => quoted("brokers"),
                (Takes::Selector, "to") => quoted("other(brokers)"),
                (Takes::Selector, _) => quoted(node),
                (Takes::Duration, "process") => quoted("500ms"),
                (Takes::Duration, "down") if matches!(fault_type, FaultType::Flap | FaultType::RollingRestart) => {
                    quoted("2s")
                }
                (Takes::Duration, _) if fault_type == FaultType::KillClient => quoted(CLIENT_OUTAGE),
                (Takes::Duration | Takes::Until, _) => quoted(OUTAGE),
                (Takes::Latency, _) => "{ p50 = \"200ms\", p99 = \"1s\" }".to_owned(),
                (Takes::Text, _) => quoted(&self.partition),
                (Takes::Topic, _) => quoted(topic),
                (Takes::Consumer, _) => quoted(&self.consumer),
                (Takes::Ratio, _) => quoted("1%"),
                (Takes::Bandwidth, _) => quoted("1Mbit/s"),
                (Takes::Count, _) => (self.partitions * 2).to_string(),
                (Takes::Counts, _) => format!("{:?}", (1..=self.brokers).rev().take(3).collect::<Vec<_>>()),
                (Takes::Boolean, _) => "true".to_owned(),
                (Takes::Api, _) => quoted(self.api),
                (Takes::Settings, _) => "{ min.insync.replicas = 1 }".to_owned(),
                _ => quoted(""),
            };
            text += &format!("{} = {value}\n", parameter.name);
        }
        text
    }
}

/// The kinds that have a template. Those of applications need a step or a source of inputs, which cannot be selected. A broker can be
/// added only if the plan leaves it out at the start, and offsets can be reset only while their group is stopped.
pub(crate) fn offered_faults(plan: &Plan) -> Vec<FaultType> {
    let mut kinds = Vec::from_iter(plan.system().catalogue().faults());
    kinds.retain(|kind| {
        kind.group() != FaultGroup::Application && !matches!(kind, FaultType::AddBroker | FaultType::ResetOffsets)
    });
    kinds
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(scenario: &str) -> Plan {
        let text =
            std::fs::read_to_string(format!("{}/../../../scenarios/{scenario}.toml", env!("CARGO_MANIFEST_DIR")));
        scenario::Scenario::parse(scenario, &text.unwrap(), &Default::default()).unwrap().resolve(1, None).unwrap()
    }

    #[test]
    fn the_example_of_every_kind_is_valid_on_every_broker_for_every_selection() {
        let mut problems = Vec::new();
        for plan in ["mail", "rabbitmq/mail", "activemq/mail"].map(plan) {
            let client = plan.group("clients").unwrap().remove(0);
            for node in [None, Some("auditor"), Some("leader(mail)"), Some(client.as_str())] {
                let targets = Targets::of(&plan, node.map(Name::new), Some(Partition::new("gone", 0)));
                // A topic can be created only if the plan leaves it out at the start.
                for fault_type in offered_faults(&plan).into_iter().filter(|it| *it != FaultType::CreateTopic) {
                    let fault = targets.template(fault_type.form());
                    let parsed =
                        scenario::parse_plan("plan", &format!("{}\n[[fault]]\nat = \"1s\"\n{fault}", plan.to_toml()));
                    problems.extend(parsed.err().map(|error| format!("{}: {error}", plan.name)));
                }
            }
        }
        assert!(problems.is_empty(), "{}", problems.join("\n"));
    }

    #[test]
    fn the_example_for_a_queue_with_quotes_and_spaces_in_its_name_is_valid() {
        let name = r#"it's "mail" (eu)"#;
        let text = include_str!("new/rabbitmq.toml").replace("\"orders\"", &toml_edit::Value::from(name).to_string());
        let plan = scenario::Scenario::parse("new", &text, &Default::default()).unwrap().resolve(1, None).unwrap();
        let fault = Targets::of(&plan, Some(Name::new(&leader_of(name))), None).template(FaultType::Crash.form());
        let forked = scenario::parse_plan("plan", &format!("{}\n[[fault]]\nat = \"1s\"\n{fault}", plan.to_toml()));
        assert_eq!(*forked.unwrap().faults[0].kind.selectors().0, plan::Selector::QueueLeader(name.to_owned()));
    }

    #[test]
    fn the_example_hits_the_leader_of_the_selected_partition_or_the_selected_client() {
        let example = |node: Option<&str>, kind: FaultType| {
            Targets::of(&plan("mail"), node.map(Name::new), Some(Partition::new("email", 2))).template(kind.form())
        };
        let leader = "kind = \"crash\"\nnode = \"leader(email/2)\"\ndown = \"25s\"\n";
        assert_eq!(example(None, FaultType::Crash), leader);
        let client = "kind = \"kill-client\"\nnode = \"mail-service-1\"\ndown = \"10s\"\n";
        assert_eq!(example(Some("mail-service-1"), FaultType::KillClient), client);
    }
}

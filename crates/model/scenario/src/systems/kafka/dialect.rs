//! Connects Kafka's reader, fault generator, warnings and help to the shared code.

use std::collections::BTreeSet;

use plan::diagnostic::unknown;
use plan::settings::BROKER_DEFAULT_OF;
use plan::tables::kafka::topic::is_internal;
use plan::{Chaos, Comparison, Function, Payload, Plan, Problem, Scope, System, Target};

use super::chaos::{FaultGenerator, adapt_settings};
use super::properties::librdkafka::java_name;
use super::{chaos_operators, exits, program_template, programs, read, swarm, template, warnings};
use crate::draw::dialect::Drawing;
use crate::draw::generator::Generator;
use crate::draw::swarm::Step;
use crate::draw::weights::Weights;
use crate::help::dialect::Help;
use crate::help::templates::{SearchVariant, TemplateParts};
use crate::lint::dialect::Warning;
use crate::lint::memory::{self, Estimate};
use crate::lint::warnings::Warnings;
use crate::names::dialect::Naming;
use crate::names::{Names, UnknownNode};
use crate::read::dialect::{Deployment, Reading};
use crate::read::reader::Reader;
use crate::table::Table;

pub(crate) struct KafkaDialect;

impl Naming for KafkaDialect {
    fn selector_example(&self) -> &'static str {
        "leader(orders/0)"
    }

    fn machine_groups(&self, names: &Names) -> Vec<&'static str> {
        ["brokers", "zookeepers"].into_iter().chain((names.controllers > 0).then_some("controllers")).collect()
    }

    fn machine_count(&self, names: &Names, name: &str, stem: &str) -> Result<Option<u32>, Problem> {
        match stem {
            "zk" => Ok(Some(names.zookeepers)),
            "controller" if names.combined => {
                let help = "write `quorum-leader`, `controllers`, or a broker's name";
                Err(Problem::with_help(format!("unknown node `{name}`: brokers are the controllers"), help))
            }
            "controller" if names.controllers > 0 => Ok(Some(names.controllers)),
            _ => Ok(None),
        }
    }

    fn explain_unknown_node(&self, names: &Names, node: &UnknownNode<'_>) -> Option<Problem> {
        let needs_kraft = node.stem == "controllers" || (node.stem == "controller" && node.has_number);
        (needs_kraft && names.controllers == 0).then(|| {
            let help = "write `zookeepers` for the ensemble or `controller` for the active controller; \
                        for KRaft, write controllers = 3 instead of zookeepers in [cluster]";
            Problem::with_help(format!("`{}` needs a KRaft cluster, and this one has ZooKeeper", node.name), help)
        })
    }

    fn check_consumer(&self, names: &Names, name: &str) -> Result<(), Problem> {
        // A program may be in a group that the scenario does not name.
        match names.members.contains(name) || (names.readers.contains(name) && names.programs.contains(name)) {
            true => Ok(()),
            false => Err(unknown("consumer with a group", name, names.members.iter().map(String::as_str))),
        }
    }

    fn check_observable(&self, names: &Names, function: &Function, target: &Target) -> Result<(), Problem> {
        programs::check_observable(names, function, target)
    }

    /// The rule of Kafka's `Topic.validate`.
    fn check_destination_name(&self, name: &str) -> Result<(), Problem> {
        let max = plan::limits::TOPIC_NAME_LENGTH;
        if crate::names::rules::is_valid_name(name) && name.len() <= max {
            return Ok(());
        }
        Err(Problem::new(format!(
            "invalid topic name: use letters, digits, `.`, `_` and `-`, at most {max} characters"
        )))
    }

    fn check_flow_end(&self, names: &Names, name: &str) -> Result<(), Problem> {
        match is_internal(name) {
            true => Err(Problem::new(format!("`{name}` is an internal topic"))),
            false => names.or_undeclared(name, names.check_topic(name)),
        }
    }
}

impl Reading for KafkaDialect {
    fn deployment(&self, reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Deployment {
        read::deployment(reader, root, is_plan)
    }

    fn check_original_setting(&self, name: &str) -> Result<(), Problem> {
        super::original::check_setting(name)
    }

    fn check_keyless(&self, table: &Table<'_>, payload: &Payload) -> Result<(), Problem> {
        read::producers::check_keyless(table, payload)
    }
}

impl Drawing for KafkaDialect {
    fn limited_groups(&self) -> &'static [&'static str] {
        &["brokers", "zookeepers", "controllers", "clients"]
    }

    fn adapt_settings(&self, chaos: &Chaos, kinds: &Weights, plan: &mut Plan) {
        adapt_settings(chaos, kinds, plan);
    }

    fn generator<'a>(&self, chaos: &'a Chaos, plan: &Plan, kinds: &Weights) -> Box<dyn Generator + 'a> {
        Box::new(FaultGenerator::new(chaos, plan, kinds))
    }

    fn declare_scratch_topics(&self, plan: &mut Plan) {
        chaos_operators::declare_scratch_topics(plan);
    }

    fn remove_scratch_topics(&self, plan: &mut Plan) {
        chaos_operators::remove_scratch_topics(plan);
    }

    fn swarm_steps(&self) -> &'static [Step] {
        swarm::STEPS
    }
}

impl Warning for KafkaDialect {
    fn check_settings(&self, plan: &Plan, found: &mut Warnings<'_>) {
        warnings::check_settings(plan, found);
    }

    fn check_faults(&self, plan: &Plan, found: &mut Warnings<'_>) {
        warnings::check_faults(plan, found);
    }

    fn uncounted_program(&self, plan: &Plan, comparison: &Comparison) -> Option<Problem> {
        programs::uncounted_program(plan, comparison)
    }

    fn written<'p>(&self, plan: &'p Plan) -> BTreeSet<&'p str> {
        let read = plan.consumers.iter().flat_map(|consumer| &consumer.topics).map(String::as_str);
        // Brokers write their internal topics themselves.
        read.filter(|topic| topic.starts_with("__") || plan.has_declared_writer(topic)).collect()
    }

    fn describe_unwritten(&self) -> (&'static str, &'static str) {
        (
            "which no producer or processor of the scenario writes",
            "add a [[producer]] for the topic, or name another one",
        )
    }

    fn estimate(&self, plan: &Plan) -> Estimate {
        memory::kafka::estimate(plan)
    }
}

impl Help for KafkaDialect {
    fn system(&self) -> System {
        System::Kafka
    }

    fn original_settings(&self) -> &'static str {
        super::properties::harmless::ORIGINAL_SETTINGS
    }

    fn setting_example(&self) -> &'static str {
        "min.insync.replicas = 2"
    }

    fn condition_examples(&self) -> [&'static str; 2] {
        ["send-failed", "isr(orders/0) < 3 and not done(cut)"]
    }

    fn renamed_setting_help(&self, scope: Scope, name: &str) -> Option<String> {
        if let Some(java) = java_name(scope, name) {
            return Some(format!("that is librdkafka's name; scenarios use Java's for every library: `{java}`"));
        }
        match (scope, name) {
            (Scope::Consumer, "group.id") => return Some("write `group` beside `config`".to_owned()),
            (Scope::Cluster | Scope::Broker, "broker.rack") => {
                return Some("give each broker its `rack` in [[cluster.broker]]".to_owned());
            }
            _ => {}
        }
        let is_equivalent = |(topic, broker): &&(&'static str, &'static str)| match scope {
            Scope::Topic => *broker == name,
            Scope::Cluster | Scope::Broker => *topic == name,
            _ => false,
        };
        let (topic, broker) = BROKER_DEFAULT_OF.iter().find(is_equivalent)?;
        Some(match scope {
            Scope::Topic => format!("that is the broker setting; the topic setting is `{topic}`"),
            _ => format!("brokers call it `{broker}`; `{topic}` belongs in the `config` of [[topic]]"),
        })
    }

    fn exits(&self) -> &'static [(&'static str, &'static str)] {
        exits::EXITS
    }

    fn template(&self, name: &str) -> String {
        template::template(name)
    }

    fn search_variant(&self) -> SearchVariant {
        SearchVariant {
            settle: plan::Duration::from_secs(120),
            max_down: "{ brokers = 1, controllers = 1 }",
            allow: Some("duplicate/forgotten"),
        }
    }

    fn program_template(&self) -> &'static TemplateParts {
        &program_template::PARTS
    }
}

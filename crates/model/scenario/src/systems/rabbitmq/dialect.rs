//! Connects RabbitMQ's reader, fault generator, warnings and help to the shared code.

use std::collections::BTreeSet;

use plan::rabbitmq::methods;
use plan::{Chaos, Plan, Problem, Selector, System};

use super::chaos::FaultGenerator;
use super::{equivalents, exits, program_template, read, swarm, template, warnings};
use crate::draw::dialect::Drawing;
use crate::draw::generator::Generator;
use crate::draw::swarm::Step;
use crate::draw::weights::Weights;
use crate::help::dialect::{Help, advise_system};
use crate::help::templates::{SearchVariant, TemplateParts};
use crate::lint::dialect::Warning;
use crate::lint::memory::queue::BrokerCosts;
use crate::lint::memory::{self, Estimate};
use crate::lint::warnings::Warnings;
use crate::names::dialect::Naming;
use crate::names::{Names, UnknownNode};
use crate::read::dialect::{Deployment, Reading};
use crate::read::reader::Reader;
use crate::syntax::document::{Entry, Item};
use crate::systems::queue::read::check_senders;
use crate::systems::queue::warnings::UNREACHED;
use crate::table::Table;
use crate::table::report::Report;
use crate::{QUEUE_ARGUMENTS, QueueArgument};

pub(crate) struct RabbitMqDialect;

impl Naming for RabbitMqDialect {
    fn selector_example(&self) -> &'static str {
        "leader(mail)"
    }

    fn reserved_names(&self) -> &'static [&'static str] {
        &["metadata-leader"]
    }

    fn machine_groups(&self, _: &Names) -> Vec<&'static str> {
        vec!["brokers"]
    }

    fn explain_unknown_node(&self, _: &Names, node: &UnknownNode<'_>) -> Option<Problem> {
        let help = "the brokers store the metadata themselves: write `metadata-leader` or a broker's name";
        node.means_metadata_node().then(|| node.with_help(help))
    }

    /// A name is a short string of AMQP. The broker removes its line breaks, and enforces none of the specification's other rules
    /// (`check_name` in rabbit_channel.erl).
    fn check_destination_name(&self, name: &str) -> Result<(), Problem> {
        crate::names::rules::check_queue_name(name, u8::MAX.into())
    }

    fn check_flow_end(&self, names: &Names, name: &str) -> Result<(), Problem> {
        names.check_any_queue(name)
    }
}

impl Reading for RabbitMqDialect {
    fn further_queues(&self, document: &Item, report: &mut Report) -> Vec<String> {
        super::definitions::queue_names(document, report).unwrap_or_default()
    }

    fn deployment(&self, reader: &mut Reader, root: &mut Table<'_>, _: bool) -> Deployment {
        read::deployment(reader, root)
    }

    fn check_original_setting(&self, name: &str) -> Result<(), Problem> {
        let controlled =
            "listeners* cluster_formation.* distribution.listener.* default_user default_pass loopback_users*
            log.dir log.file* log.console raft.data_dir raft.wal_data_dir";
        crate::read::original::settings::refuse_controlled(controlled, name)
    }

    fn is_plugin_name(&self, plugin: &str) -> bool {
        !plugin.contains(['/', '.'])
    }

    fn check_hold(&self, api: &str, from: &Selector, response: bool) -> Result<(), Problem> {
        check_senders(api, methods::is_between_brokers(api), from)?;
        methods::check_hold(api, response)
    }
}

impl Drawing for RabbitMqDialect {
    fn limited_groups(&self) -> &'static [&'static str] {
        &["brokers", "clients"]
    }

    fn generator<'a>(&self, chaos: &'a Chaos, plan: &Plan, _: &Weights) -> Box<dyn Generator + 'a> {
        Box::new(FaultGenerator::new(chaos, plan.seed))
    }

    fn swarm_steps(&self) -> &'static [Step] {
        swarm::STEPS
    }
}

impl Warning for RabbitMqDialect {
    fn check_settings(&self, plan: &Plan, found: &mut Warnings<'_>) {
        warnings::check_settings(plan, found);
    }

    fn check_faults(&self, plan: &Plan, found: &mut Warnings<'_>) {
        warnings::check_faults(plan, found);
    }

    fn written<'p>(&self, plan: &'p Plan) -> BTreeSet<&'p str> {
        plan.reachable_queues()
    }

    fn describe_unwritten(&self) -> (&'static str, &'static str) {
        (UNREACHED, "add a [[producer]] or a [[binding]] for the queue, or name another one")
    }

    fn estimate(&self, plan: &Plan) -> Estimate {
        let costs = BrokerCosts { idle_events_per_peer: 22.0, publish_events: 11.0, shares_bodies: false };
        memory::queue::estimate(plan, &costs)
    }
}

impl Help for RabbitMqDialect {
    fn system(&self) -> System {
        System::RabbitMq
    }

    fn original_settings(&self) -> &'static str {
        include_str!("settings.txt")
    }

    fn unsimulated_queue_arguments(&self) -> &'static [&'static str] {
        super::arguments::NOT_SIMULATED
    }

    fn setting_example(&self) -> &'static str {
        "heartbeat = 10"
    }

    fn condition_examples(&self) -> [&'static str; 2] {
        ["dead-lettered", "depth(mail) > 0 and not done(cut)"]
    }

    fn foreign_name_help(&self, owner: System, name: &str) -> String {
        if owner == System::Kafka { equivalents::name_help(name) } else { advise_system(owner, name) }
    }

    fn foreign_key_help(&self, owner: Option<System>, table: &str, entry: &Entry) -> Option<String> {
        equivalents::key_help(table, entry).or_else(|| Some(self.foreign_name_help(owner?, &entry.key)))
    }

    fn queue_arguments(&self) -> &'static [QueueArgument] {
        QUEUE_ARGUMENTS
    }

    fn exits(&self) -> &'static [(&'static str, &'static str)] {
        exits::EXITS
    }

    fn template(&self, name: &str) -> String {
        template::template(name)
    }

    fn search_variant(&self) -> SearchVariant {
        SearchVariant { settle: plan::Duration::from_secs(200), max_down: "{ brokers = 1 }", allow: None }
    }

    fn program_template(&self) -> &'static TemplateParts {
        &program_template::PARTS
    }
}

//! Connects ActiveMQ's reader, fault generator, warnings and help to the shared code.

use std::collections::BTreeSet;

use plan::activemq::STORE;
use plan::random::Stream;
use plan::{Chaos, FaultType, Plan, Problem, Selector, System};

use super::chaos::{FaultGenerator, draw_core};
use super::{apis, equivalents, faults, program_template, read, swarm, template, warnings};
use crate::draw::dialect::Drawing;
use crate::draw::generator::Generator;
use crate::draw::swarm::Step;
use crate::draw::weights::Weights;
use crate::help::dialect::{Help, advise};
use crate::help::templates::{SearchVariant, TemplateParts};
use crate::lint::dialect::Warning;
use crate::lint::memory::queue::BrokerCosts;
use crate::lint::memory::{self, Estimate};
use crate::lint::warnings::Warnings;
use crate::names::dialect::Naming;
use crate::names::{Names, UnknownNode};
use crate::read::dialect::{Deployment, Reading};
use crate::read::reader::Reader;
use crate::syntax::document::Entry;
use crate::syntax::span::Span;
use crate::systems::queue::read::check_senders;
use crate::systems::queue::warnings::UNREACHED;
use crate::table::Table;

pub(crate) struct ActiveMqDialect;

impl Naming for ActiveMqDialect {
    fn selector_example(&self) -> &'static str {
        "leader(mail)"
    }

    fn reserved_names(&self) -> &'static [&'static str] {
        &["primary", "standby", STORE]
    }

    fn machine_groups(&self, _: &Names) -> Vec<&'static str> {
        vec!["brokers", STORE]
    }

    fn machine_count(&self, _: &Names, _: &str, stem: &str) -> Result<Option<u32>, Problem> {
        Ok((stem == STORE).then_some(1))
    }

    fn explain_unknown_node(&self, _: &Names, node: &UnknownNode<'_>) -> Option<Problem> {
        if node.means_metadata_node() {
            return Some(node.with_help("the brokers share one store: write `store`, `primary` or a broker's name"));
        }
        let is_synonym = matches!(node.stem, "master" | "slave" | "backup" | "kahadb" | "nfs");
        is_synonym.then(|| node.with_help("write `primary`, `standby` or `store`"))
    }

    fn partition_help(&self, queue: &str) -> String {
        format!("write `{queue}`")
    }

    fn check_destination_name(&self, name: &str) -> Result<(), Problem> {
        read::check_destination_name(name)
    }

    fn check_flow_end(&self, names: &Names, name: &str) -> Result<(), Problem> {
        names.check_any_queue(name)
    }
}

impl Reading for ActiveMqDialect {
    fn deployment(&self, reader: &mut Reader, root: &mut Table<'_>, _: bool) -> Deployment {
        read::deployment(reader, root)
    }

    fn check_original_setting(&self, name: &str) -> Result<(), Problem> {
        let controlled = "transportConnector.uri transportConnector.name broker.dataDirectory* kahaDB.directory \
            kahaDB.locker.class broker.persistenceAdapter.directory broker.persistenceAdapter.class";
        crate::read::original::settings::refuse_controlled(controlled, name)
    }

    fn check_core(&self, reader: &mut Reader, span: Span, machines: &[String]) {
        read::check_core(reader, span, machines);
    }

    fn check_hold(&self, api: &str, from: &Selector, response: bool) -> Result<(), Problem> {
        check_senders(api, apis::is_of_store(api), from)?;
        apis::check_hold(api, response)
    }
}

impl Drawing for ActiveMqDialect {
    fn limited_groups(&self) -> &'static [&'static str] {
        &["brokers", STORE, "clients"]
    }

    fn generator<'a>(&self, chaos: &'a Chaos, plan: &Plan, _: &Weights) -> Box<dyn Generator + 'a> {
        Box::new(FaultGenerator::new(chaos, plan.seed))
    }

    fn draw_core(&self, plan: &Plan, stream: &mut Stream) -> Vec<String> {
        draw_core(plan, stream)
    }

    fn swarm_steps(&self) -> &'static [Step] {
        swarm::STEPS
    }
}

impl Warning for ActiveMqDialect {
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
        (UNREACHED, "add a [[producer]] for the queue or topic, or name another one")
    }

    fn estimate(&self, plan: &Plan) -> Estimate {
        let costs = BrokerCosts { idle_events_per_peer: 0.0, publish_events: 4.0, shares_bodies: true };
        memory::queue::estimate(plan, &costs)
    }
}

impl Help for ActiveMqDialect {
    fn system(&self) -> System {
        System::ActiveMq
    }

    fn original_settings(&self) -> &'static str {
        include_str!("settings.txt")
    }

    fn setting_example(&self) -> &'static str {
        "maxPageSize = 400"
    }

    fn condition_examples(&self) -> [&'static str; 2] {
        ["dead-lettered", "depth(mail) > 0 and not done(cut)"]
    }

    fn foreign_name_help(&self, owner: System, name: &str) -> String {
        advise(owner, name, equivalents::name_advice(name))
    }

    fn foreign_key_help(&self, owner: Option<System>, table: &str, entry: &Entry) -> Option<String> {
        let equivalent = owner.map(|owner| advise(owner, &entry.key, equivalents::key_advice(table, &entry.key)));
        equivalent.or_else(|| self.own_name_help(&entry.key))
    }

    fn own_name_help(&self, name: &str) -> Option<String> {
        equivalents::own_name_advice(name).map(str::to_owned)
    }

    fn describe_fault(&self, fault_type: FaultType) -> Option<String> {
        faults::describe(fault_type)
    }

    fn template(&self, name: &str) -> String {
        template::template(name)
    }

    fn search_variant(&self) -> SearchVariant {
        SearchVariant { settle: plan::Duration::from_secs(300), max_down: "{ brokers = 1 }", allow: None }
    }

    fn program_template(&self) -> &'static TemplateParts {
        &program_template::PARTS
    }
}

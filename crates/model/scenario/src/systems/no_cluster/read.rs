//! Reads the services of a scenario without `[cluster]`, and checks its selectors, conditions and flows.

use plan::diagnostic::unknown;
use plan::events::Role;
use plan::keys::Section;
use plan::{Argument, Consumer, Function, Problem, Producer, Selector, System, Target};

use super::{NoCluster, keys, needs_cluster};
use crate::names::dialect::Naming;
use crate::names::{Names, UnknownNode};
use crate::read::clients::{Client, client, workload};
use crate::read::dialect::{Deployment, Reading};
use crate::read::reader::Reader;
use crate::syntax::document::Item;
use crate::table::Table;
use crate::table::report::Report;

const NAME_A_NODE: &str = "name a program or a stub";

impl Naming for NoCluster {
    fn selector_example(&self) -> &'static str {
        "any(clients)"
    }

    fn condition_example(&self, _: System) -> &'static str {
        "events(fact) >= 10"
    }

    fn machine_groups(&self, _: &Names) -> Vec<&'static str> {
        Vec::new()
    }

    fn explain_unknown_node(&self, names: &Names, node: &UnknownNode<'_>) -> Option<Problem> {
        let of_systems = System::ALL.iter().flat_map(|system| system.catalogue().selectors);
        let mut words = of_systems.map(|selector| selector.form).chain(["broker", "store"]);
        let is_known = names.node_group_names().contains(&node.stem)
            || Selector::is_emitter(node.stem)
            || Selector::is_peer(node.stem);
        Some(match !is_known && (node.means_metadata_node() || words.any(|word| word == node.stem)) {
            true => needs_cluster(format_args!("`{}`", node.name), NAME_A_NODE),
            false => unknown(node.kind, node.name, names.node_group_names().into_iter()),
        })
    }

    fn check_selector(&self, part: &Selector) -> Result<(), Problem> {
        use Selector::*;
        match part {
            Node(_) | Group(_) if !part.names_brokers() => Ok(()),
            Any(_) | All(_) | Other(_) | Minority(_) | Majority(_) | List(_) => Ok(()),
            _ => Err(needs_cluster(format_args!("`{part}`"), NAME_A_NODE)),
        }
    }

    fn check_observable(&self, names: &Names, function: &Function, target: &Target) -> Result<(), Problem> {
        let of_programs = || names.system.events().filter(|event| event.emitter == Role::Program).map(|it| it.name);
        let subject = match target {
            _ if function.argument == Argument::Fault => return Ok(()),
            Target::Events(kind, _) if of_programs().any(|name| name == kind) => return Ok(()),
            Target::Events(kind, _) if System::ALL.iter().flat_map(|it| it.events()).all(|it| it.name != kind) => {
                return Err(unknown("kind of event", kind, of_programs()));
            }
            Target::Name(mark) if function.argument == Argument::Mark => format!("the mark `{mark}`"),
            _ => format!("`{}{target}`", function.name),
        };
        let counts: Vec<String> = of_programs().map(|name| format!("events({name})")).collect();
        Err(needs_cluster(subject, &format!("use {} or done(FAULT)", counts.join(", "))))
    }

    fn check_destination_name(&self, name: &str) -> Result<(), Problem> {
        Err(needs_cluster(format_args!("the topic or queue `{name}`"), "write \"fact(NAME)\""))
    }

    fn check_flow_end(&self, _: &Names, name: &str) -> Result<(), Problem> {
        self.check_destination_name(name)
    }
}

impl Reading for NoCluster {
    fn check_document(&self, document: &Item, report: &mut Report) -> Option<()> {
        keys::check(document, report);
        report.is_empty().then_some(())
    }

    fn deployment(&self, reader: &mut Reader, root: &mut Table<'_>, _: bool) -> Deployment {
        let tables = root.tables("producer", &mut reader.report);
        let producers = tables.into_iter().map(|table| producer(reader, table)).collect();
        let tables = root.tables("consumer", &mut reader.report);
        let consumers = tables.into_iter().map(|table| consumer(reader, table)).collect();
        Deployment { cluster: None, producers, consumers }
    }
}

fn producer(reader: &mut Reader, mut table: Table<'_>) -> Producer {
    let client = client(reader, &mut table);
    let producer = workload(reader, &mut table, client);
    table.finish(&mut reader.report);
    producer
}

fn consumer(reader: &mut Reader, mut table: Table<'_>) -> Consumer {
    let Client { name, count, program } = client(reader, &mut table);
    table.finish(&mut reader.report);
    reader.names.members.insert(name.clone());
    Consumer { restart: program.as_ref().map(|program| program.restart), name, count, program, ..Consumer::blank() }
}

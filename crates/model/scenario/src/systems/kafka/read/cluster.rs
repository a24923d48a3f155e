//! Reads `[cluster]` and `[[cluster.broker]]`.

use plan::keys::Section;
use plan::settings::Scope;
use plan::tables::cluster::{broker, kafka, keys, machines};
use plan::{BrokerOverride, Machines, Problem};

use super::version::{self, ELR};
use crate::read::cluster::{aliases_and_fields, check_broker_override, flaws, nodes, restart};
use crate::read::config::config;
use crate::read::original::settings::{self, Owner};
use crate::read::reader::Reader;
use crate::read::swarm::has_family;
use crate::syntax::document::Node;
use crate::systems::kafka::swarm::TOPOLOGY;
use crate::table::Table;
use crate::table::values::Spanned;

pub(crate) fn cluster(reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> Machines {
    let mut cluster = Machines { brokers: 3, zookeepers: 3, ..Machines::blank() };
    (reader.names.brokers, reader.names.zookeepers) = (cluster.brokers, cluster.zookeepers);
    let is_drawn = has_family(root.entry("chaos").map(|entry| &entry.item), TOPOLOGY);
    let Some(mut table) = root.table("cluster", &mut reader.report) else {
        if root.entry("cluster").is_none() {
            let message = "`[cluster]` is missing: it sets the number of brokers, and of controllers or zookeepers";
            let help = "it can be left out only if the scenario has services, and each has a `command`";
            reader.report.error(root.span, Problem::with_help(message, help));
        }
        return cluster;
    };
    table.entry(machines::SYSTEM); // already read by `read::cluster::system`
    cluster.brokers = nodes(reader, &mut table, machines::BROKERS, !is_drawn).unwrap_or(cluster.brokers);
    // `controllers = 0` selects ZooKeeper, so that one `--set` path switches between the modes.
    let has_controllers = table.entry(kafka::CONTROLLERS).map(|entry| !matches!(entry.item.node, Node::Integer(0)));
    if has_controllers.unwrap_or(is_drawn && !table.has(kafka::ZOOKEEPERS)) {
        if table.entry(kafka::ZOOKEEPERS).is_some() {
            let problem = Problem::new("a cluster must have `zookeepers` or `controllers`, not both");
            reader.report.error(table.key_span(kafka::CONTROLLERS), problem);
        }
        cluster.combined =
            table.entry(kafka::CONTROLLERS).is_some_and(|entry| entry.item.text() == Some(Machines::COMBINED));
        cluster.controllers = match cluster.combined {
            true => Machines::controllers_among(cluster.brokers),
            false => nodes(reader, &mut table, kafka::CONTROLLERS, false).unwrap_or(3),
        };
        cluster.zookeepers = 0;
    }
    let has_ensemble = cluster.controllers == 0;
    if has_ensemble && has_controllers.is_none() && table.entry(kafka::ZOOKEEPERS).is_none() {
        let help = "add `controllers = 3` for KRaft, or `zookeepers = 3` for a cluster with ZooKeeper";
        reader.report.error(table.span, Problem::with_help("`controllers` is missing in [cluster]", help));
    }
    let zookeepers = nodes(reader, &mut table, kafka::ZOOKEEPERS, false);
    if has_ensemble && let Some(zookeepers) = zookeepers {
        cluster.zookeepers = zookeepers;
    }
    (reader.names.brokers, reader.names.zookeepers) = (cluster.brokers, cluster.zookeepers);
    (reader.names.controllers, reader.names.combined) = (cluster.controllers, cluster.combined);
    reader.record_location("cluster.zookeepers", table.value_span(kafka::ZOOKEEPERS));
    cluster.config = settings::config(reader, &mut table, keys::CONFIG, Owner::Cluster);
    aliases_and_fields(reader, &mut table, &mut cluster);
    reader.record_config_locations("cluster", &table, keys::CONFIG, &cluster.config);
    cluster.restart = restart(reader, &mut table, keys::RESTART, Machines::RESTART);
    version::resolve(reader, &mut table, &mut cluster, is_plan);
    cluster.flaws = flaws(reader, &mut table, cluster.controllers > 0);
    reader.record_location("cluster.broker", table.key_span(keys::BROKER));
    for broker in table.tables(keys::BROKER, &mut reader.report) {
        broker_override(reader, broker, &mut cluster);
    }
    table.finish(&mut reader.report);
    cluster
}

fn broker_override(reader: &mut Reader, mut table: Table<'_>, cluster: &mut Machines) {
    let id = table.required_spanned(broker::ID, &mut reader.report);
    let own: BrokerOverride = table.section(&mut reader.report);
    let config = config(&mut table, broker::CONFIG, Scope::Broker, &mut reader.report);
    table.finish(&mut reader.report);
    let Some(Spanned { value: id, span }) = id else { return };
    if let Err(problem) = check_broker_override(cluster, id) {
        reader.report.error(span, problem);
    } else if config.gives("log.dirs") {
        let help = "put `log.dirs` into [cluster.config]";
        reader.report.error(span, Problem::with_help("all brokers must have the same number of log directories", help));
    } else if config.gives(ELR) {
        let help = format!("put `{ELR}` into [cluster.config]");
        reader.report.error(span, Problem::with_help("a feature level applies to the whole cluster", help));
    } else {
        cluster.overrides.push(BrokerOverride { id, config, ..own });
    }
}

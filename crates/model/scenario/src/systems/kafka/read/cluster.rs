//! Reads `[cluster]` and `[[cluster.broker]]`.

use plan::keys::Section;
use plan::tables::cluster::{broker, keys};
use plan::tables::kafka::quorum::keys::{CONTROLLERS, ZOOKEEPERS};
use plan::{BrokerOverride, Machines, Problem, Quorum};

use super::version::{self, ELR};
use crate::read::cluster::{check_broker_override, check_flaws, machines, nodes};
use crate::read::reader::Reader;
use crate::read::swarm::has_family;
use crate::syntax::document::Node;
use crate::systems::kafka::swarm::TOPOLOGY;
use crate::table::Table;
use crate::table::values::Spanned;

/// The number of brokers, controllers or members of the ensemble if it is drawn or invalid.
const NODES: u32 = 3;

pub(crate) fn cluster(reader: &mut Reader, root: &mut Table<'_>, is_plan: bool) -> (Machines, Quorum) {
    let is_drawn = has_family(root.entry("chaos").map(|entry| &entry.item), TOPOLOGY);
    let Some(mut table) = root.table("cluster", &mut reader.report) else {
        if root.entry("cluster").is_none() {
            let message = "`[cluster]` is missing: it sets the number of brokers, and of controllers or zookeepers";
            let help = "it can be left out only if the scenario has services, and each has a `command`";
            reader.report.error(root.span, Problem::with_help(message, help));
        }
        (reader.names.brokers, reader.names.zookeepers) = (NODES, NODES);
        return (Machines { brokers: NODES, ..Machines::blank() }, Quorum { zookeepers: NODES, ..Quorum::blank() });
    };
    let mut cluster = machines(reader, &mut table, is_drawn.then_some(NODES));
    let quorum = quorum(reader, &mut table, cluster.brokers, is_drawn);
    let is_kraft = quorum.controllers > 0;
    reader.names.zookeepers = quorum.zookeepers;
    (reader.names.controllers, reader.names.combined) = (quorum.controllers, quorum.combined);
    reader.record_location("cluster.zookeepers", table.value_span(ZOOKEEPERS));
    version::resolve(reader, &mut table, &mut cluster, is_kraft, is_plan);
    check_flaws(reader, &table, &cluster.flaws, is_kraft);
    reader.record_location("cluster.broker", table.key_span(keys::BROKER));
    for broker in table.tables(keys::BROKER, &mut reader.report) {
        broker_override(reader, broker, &mut cluster);
    }
    table.finish(&mut reader.report);
    (cluster, quorum)
}

fn quorum(reader: &mut Reader, table: &mut Table<'_>, brokers: u32, is_drawn: bool) -> Quorum {
    // `controllers = 0` selects ZooKeeper, so that one `--set` path switches between the modes.
    let has_controllers = table.entry(CONTROLLERS).map(|entry| !matches!(entry.item.node, Node::Integer(0)));
    let combined = table.text(CONTROLLERS) == Some(Quorum::COMBINED);
    if combined {
        table.take(CONTROLLERS);
    }
    let given: Quorum = reader.section(table);
    let zookeepers = nodes(reader, table, ZOOKEEPERS, given.zookeepers).unwrap_or(NODES);
    if !has_controllers.unwrap_or(is_drawn && !table.has(ZOOKEEPERS)) {
        if has_controllers.is_none() && !table.has(ZOOKEEPERS) {
            let help = "add `controllers = 3` for KRaft, or `zookeepers = 3` for a cluster with ZooKeeper";
            reader.report.error(table.span, Problem::with_help("`controllers` is missing in [cluster]", help));
        }
        return Quorum { zookeepers, ..given };
    }
    if table.has(ZOOKEEPERS) {
        let problem = Problem::new("a cluster must have `zookeepers` or `controllers`, not both");
        reader.report.error(table.key_span(CONTROLLERS), problem);
    }
    let controllers = if combined {
        Quorum::controllers_among(brokers)
    } else {
        nodes(reader, table, CONTROLLERS, given.controllers).unwrap_or(NODES)
    };
    Quorum { zookeepers: 0, controllers, combined }
}

fn broker_override(reader: &mut Reader, mut table: Table<'_>, cluster: &mut Machines) {
    let own: BrokerOverride = reader.section(&mut table);
    let id = table.given(broker::ID, &own.id);
    table.finish(&mut reader.report);
    let Some(Spanned { value: id, span }) = id else { return };
    if let Err(problem) = check_broker_override(cluster, id) {
        reader.report.error(span, problem);
    } else if own.config.gives("log.dirs") {
        let help = "put `log.dirs` into [cluster.config]";
        reader.report.error(span, Problem::with_help("all brokers must have the same number of log directories", help));
    } else if own.config.gives(ELR) {
        let help = format!("put `{ELR}` into [cluster.config]");
        reader.report.error(span, Problem::with_help("a feature level applies to the whole cluster", help));
    } else {
        cluster.overrides.push(own);
    }
}

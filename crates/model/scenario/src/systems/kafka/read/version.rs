//! Resolves the Kafka version that a cluster behaves like, and the features that depend on it.

use plan::tables::cluster::keys;
use plan::{Machines, Problem, Value};

use super::groups::bound_conflicts;
use crate::read::config::setting_span;
use crate::read::reader::Reader;
use crate::table::Table;

/// The version of Kafka that brokers behave like.
const VERSION: &str = "inter.broker.protocol.version";
/// The feature level of eligible leader replicas (KIP-966).
pub(super) const ELR: &str = "eligible.leader.replicas.version";

/// Fills in the defaults that depend on the kind of cluster, and checks the feature against the version.
pub(super) fn resolve(
    reader: &mut Reader,
    table: &mut Table<'_>,
    cluster: &mut Machines,
    is_kraft: bool,
    is_plan: bool,
) {
    if !cluster.config.gives(VERSION) {
        if is_kraft {
            // KRaft is the only mode since Kafka 4, so default to the newest modelled version.
            cluster.config.set(VERSION, Value::Text("4.3".into()));
        } else if table.entry(keys::FLAWS).is_some() {
            // Nearly all flaws were found in brokers of this version and depend on its behaviour. The control run uses
            // it too.
            cluster.config.set(VERSION, Value::Text("2.6".into()));
        }
    }
    let is_supported = is_kraft && cluster.is_at_least(4, 0);
    reader.names.has_consumer_protocol = is_supported;
    reader.names.has_share_groups = is_kraft && cluster.is_at_least(4, 1);
    for (setting, problem) in bound_conflicts(&cluster.config, &cluster.config) {
        reader.report.error(setting_span(table, keys::CONFIG, &setting), problem);
    }
    if is_supported && !cluster.is_at_least(4, 1) && !cluster.config.gives(ELR) {
        // A plan for 4.0 states the level, unless it is from a release whose default was 4.0 with the feature on.
        cluster.config.set(ELR, Value::Integer(i64::from(is_plan)));
    }
    if !is_supported && cluster.config.value(ELR) == Value::Integer(1) {
        let message = "eligible leader replicas need a cluster with controllers, of Kafka 4.0 or later";
        let help = format!("leave out `{ELR}`, or write `controllers = 3` and leave out `{VERSION}`");
        reader.report.error(table.value_span(keys::CONFIG), Problem::with_help(message, help));
    }
}

//! Finds a setting, and its limits, in the tables of all kinds of broker.

use super::{Scope, Setting, activemq, kafka, rabbitmq};
use crate::values::limits::INTERNAL_PARTITIONS;

/// The tables of each kind of broker.
static TABLES: [&[&[Setting]]; 3] = [kafka::TABLES, &[rabbitmq::BROKER], &[activemq::BROKER]];

/// The maximum of a setting of each kind of broker, if it is below that of 64 bits.
const MAXIMA: [fn(&str) -> Option<i64>; 3] = [kafka::group::max, rabbitmq::max, activemq::max];

/// The setting `name` of `scope` in these tables.
pub(crate) fn find_among(tables: &[&'static [Setting]], scope: Scope, name: &str) -> Option<&'static Setting> {
    // Searched table by table, which is faster than one flattened iterator: conditions look settings up during a run.
    tables.iter().find_map(|table| table.iter().find(|setting| setting.name == name && scope.accepts(setting.scope)))
}

/// The setting `name` of `scope` in any system. No two systems have a setting of the same name.
pub fn find_in_any(scope: Scope, name: &str) -> Option<&'static Setting> {
    TABLES.iter().find_map(|tables| find_among(tables, scope, name))
}

impl Setting {
    /// The maximum of a numeric setting.
    pub fn max(&self) -> i64 {
        setting_max(self)
    }

    /// Whether the simulator implements the setting. The reader rejects those that it does not.
    pub fn implemented(&self) -> bool {
        kafka::unsupported::is_supported(self)
    }
}

/// The largest value of a numeric setting. Nodes keep some settings in fewer than 64 bits, as Kafka does.
fn setting_max(setting: &Setting) -> i64 {
    let is_client = matches!(setting.scope, Scope::Producer | Scope::Consumer);
    match setting.name {
        name if name.ends_with("num.partitions") => INTERNAL_PARTITIONS.into(),
        name if name.ends_with("replication.factor") => i16::MAX.into(),
        "eligible.leader.replicas.version" => 1,
        "odradek.initial.producer.epoch" => i64::from(i16::MAX) - 1,
        "odradek.initial.fetch.session.epoch" => i32::MAX.into(),
        "buffer.memory" => u32::MAX.into(),
        "min.insync.replicas" | "transaction.state.log.min.isr" => i32::MAX.into(),
        name if setting.scope == Scope::ZooKeeper || (is_client && !name.ends_with(".ms")) => i32::MAX.into(),
        name => MAXIMA.iter().find_map(|max| max(name)).unwrap_or(i64::MAX),
    }
}

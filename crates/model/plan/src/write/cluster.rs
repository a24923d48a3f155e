//! Writes `[cluster]`, `[original]` and `[[user]]`.

use crate::keys::{ToToml, Writer};
use crate::tables::cluster::{broker, keys, machines};
use crate::tables::original;
use crate::values::toml::quoted;
use crate::{Original, Plan, System};

pub(super) fn write(out: &mut Writer, plan: &Plan) {
    let cluster = plan.machines();
    out.header("cluster");
    // Left out for the default, so that builds without the key can read the plan.
    if plan.system() != System::default() {
        out.literal(machines::SYSTEM, quoted(plan.system()));
    }
    out.keys(cluster, &[machines::BROKERS]);
    (plan.system().catalogue().write_cluster_keys)(out, plan);
    out.fields_except(cluster, &[keys::RESTART, keys::CONFIG]);
    out.fields(cluster);
    for own in &cluster.overrides {
        out.header("cluster.broker");
        out.fields_except(own, &[broker::CONFIG]);
        out.fields(own);
    }
    write_original(out, plan);
    out.tables("user", &plan.users);
}

fn write_original(out: &mut Writer, plan: &Plan) {
    let topic_configs = plan.original_topic_configs();
    if plan.original == Original::default() && topic_configs.is_empty() {
        return;
    }
    out.header("original");
    out.keys(&plan.original, &[original::keys::RELEASE, original::keys::CONFIG]);
    if !topic_configs.is_empty() {
        out.literal(original::keys::TOPIC_CONFIG, topic_configs.to_toml());
    }
    out.fields(&plan.original);
}

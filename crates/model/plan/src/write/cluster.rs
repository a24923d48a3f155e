//! Writes `[cluster]`, `[original]` and `[[user]]`.

use crate::keys::{ToToml, Writer};
use crate::tables::cluster::{broker, keys, machines};
use crate::tables::{original, security};
use crate::values::toml::{inline_table, key, quoted};
use crate::{Machines, Original, Plan, System};

pub(super) fn write(out: &mut Writer, plan: &Plan) {
    let cluster = plan.machines();
    out.header("cluster");
    // Left out for the default, so that builds without the key can read the plan.
    if plan.system() != System::default() {
        out.literal(machines::SYSTEM, quoted(plan.system()));
    }
    out.key(machines::BROKERS, &cluster.brokers);
    (plan.system().catalogue().write_cluster_keys)(out, plan);
    out.key(keys::ALIASES, &super::program::alias_texts(&plan.machines().aliases));
    out.fields(cluster);
    // Even an empty `flaws` list would change the default Kafka version to 2.6.
    out.key(keys::FLAWS, &cluster.flaws);
    if cluster.restart != Some(Machines::RESTART) {
        out.literal(keys::RESTART, super::service::restart(cluster.restart));
    }
    out.config(keys::CONFIG, &cluster.config);
    for own in &cluster.overrides {
        out.header("cluster.broker");
        out.key(broker::ID, &own.id);
        out.fields(own);
        out.config(broker::CONFIG, &own.config);
    }
    write_original(out, &plan.original);
    for user in &plan.users {
        out.header("user");
        out.key(security::user::NAME, &user.name);
        out.key(security::user::PASSWORD, &user.password);
    }
}

fn write_original(out: &mut Writer, original: &Original) {
    // The upgrades are keys of the faults.
    let without_table = Original { upgrades: original.upgrades.clone(), ..Original::default() };
    if *original == without_table {
        return;
    }
    out.header("original");
    out.optional(original::keys::RELEASE, original.release.as_ref());
    if !original.config.is_empty() {
        out.literal(original::keys::CONFIG, original.config.to_toml());
    }
    if !original.topic_configs.is_empty() {
        let topics: Vec<String> = original
            .topic_configs
            .iter()
            .map(|(topic, config)| format!("{} = {}", key(topic), config.to_toml()))
            .collect();
        out.literal(original::keys::TOPIC_CONFIG, inline_table(&topics));
    }
    out.fields(original);
}

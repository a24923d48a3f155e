//! Warns about input that RabbitMQ accepts, but that probably does not do what its author expects.

mod definitions;
mod faults;
mod queues;
mod services;

pub(crate) use self::faults::check as check_faults;
use plan::{Plan, Problem};

use crate::lint::warnings::Warnings;

/// Adds the warnings about the cluster, its queues and its services.
pub(crate) fn check_settings(plan: &Plan, warnings: &mut Warnings<'_>) {
    check_partition_handling(plan, warnings);
    definitions::check(plan, warnings);
    queues::check(plan, warnings);
    services::check(plan, warnings);
}

fn check_partition_handling(plan: &Plan, warnings: &mut Warnings<'_>) {
    const SETTING: &str = "cluster_partition_handling";
    let pauses = |id| plan.machines().broker_config(id).text(SETTING).as_deref() == Some("pause_minority");
    if !plan.queueing().is_rabbitmq_3() && (1..=plan.machines().brokers).any(pauses) {
        let message =
            "RabbitMQ 4.2 does not pause a minority: with pause_minority, a node there only withholds confirms";
        let paths = [format!("cluster.config.{SETTING}"), "cluster".into()];
        warnings.add(&paths, Problem::with_help(message, "leave the setting out, or write version = \"3.10\""));
    }
}

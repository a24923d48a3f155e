//! The functions, and the methods of shared types, that imply a real run on Kafka.

use std::path::Path;

use scenario::Plan;
use sim::{Outcome, RunError, RunOptions, Skipped};
use trace::Event;

use super::release::Kafka;
use super::version;
use crate::{Cluster, ConfirmError, Installation, RealPlan};

/// Returns the plan that both runs can execute, and the faults that are left out. [`RealPlan`] also lists the settings
/// and checks that are left out.
///
/// # Errors
/// If the plan has a flaw, or this Kafka does not support the plan's metadata mode.
pub fn prepare(plan: &Plan, kafka: &Kafka) -> Result<(Plan, Vec<Skipped>), ConfirmError> {
    if let Some(flaw) = plan.cluster.flaws.first() {
        return Err(ConfirmError::Mismatch(format!(
            "the flaw {flaw} is switched on, but cannot be enabled in Kafka {}: add --without-flaws",
            kafka.version
        )));
    }
    version::check_mode(plan, kafka)?;
    let real = RealPlan::new(plan, &[], kafka);
    Ok((real.plan, real.skipped))
}

/// Starts a [`Cluster`] with all files below `data`, and runs the plan on it.
///
/// # Errors
/// If the plan has a fault that cannot be applied, a process does not start, or the run fails with an error.
pub fn run_on_kafka(plan: &Plan, kafka: &Kafka, options: &RunOptions, data: &Path) -> Result<Outcome, ConfirmError> {
    let real = RealPlan::new(plan, &[], kafka);
    if let Some(skipped) = real.skipped.first() {
        return Err(RunError::NotReal(skipped.clone()).into());
    }
    Cluster::start(&real, kafka, data, &|_| {})?.run(options)
}

impl RealPlan {
    /// [`RealPlan::for_installation`] with Kafka.
    pub fn new(plan: &Plan, simulated: &[Event], kafka: &Kafka) -> RealPlan {
        RealPlan::for_installation(plan, simulated, &Installation::Kafka(kafka.clone()))
    }
}

impl Cluster {
    /// [`Cluster::start_installation`] with Kafka.
    ///
    /// # Errors
    /// If a process does not start.
    pub fn start(
        real: &RealPlan,
        kafka: &Kafka,
        data: &Path,
        progress: &dyn Fn(&str),
    ) -> Result<Cluster, ConfirmError> {
        Cluster::start_installation(real, &Installation::Kafka(kafka.clone()), data, progress)
    }
}

//! Finds, configures and observes the original Apache Kafka, RabbitMQ and ActiveMQ.
//!
//! `odradek-sim` runs them in simulated time, and `odradek-confirm` in real time.

// Releases are real files, and preparing one starts real processes.
#![allow(clippy::disallowed_methods, clippy::disallowed_types)]

pub mod activemq;
mod adapt;
pub mod allowances;
pub mod install;
pub mod java;
pub mod kafka;
pub mod location;
mod product;
pub mod queue;
pub mod rabbitmq;
pub mod support;
pub mod testing;

use std::rc::Rc;
use std::sync::Arc;

pub use adapt::{conditions_of, remove_unobservable_conditions};
use outcome::OriginalRecord;
use outcome::Warning;
use plan::Plan;
pub use program_harness::original::CachedFolder;
use program_harness::original::Original;

/// Creates the [`Original`] of one run, on that run's thread.
pub type NewOriginal = Arc<dyn Fn(&Plan) -> Rc<dyn Original> + Send + Sync>;

/// Runs a plan in a simulation of its own, and returns the error if it cannot be run.
pub type Train<'a> = &'a dyn Fn(&Plan, NewOriginal) -> Result<(), String>;

/// An original that is ready to run one plan.
pub struct Prepared {
    /// The plan without the checks that cannot judge the original.
    pub plan: Plan,
    /// Creates the original of a run.
    pub new: NewOriginal,
    /// The version with which the run begins, such as `4.3.2`.
    pub version: String,
    /// The releases, and the checks that were removed.
    pub record: OriginalRecord,
    /// The scenario's own checks that were removed, each with the reason.
    unchecked: Vec<(String, String)>,
}

impl Prepared {
    /// The reason why [`Prepared::plan`] lacks a check of the scenario.
    pub fn reason_to_leave_out(&self, check: &outcome::CheckRecord) -> String {
        let known = self.unchecked.iter().find(|(name, _)| *name == check.name());
        known.map_or("it needs events from inside the brokers", |(_, reason)| reason).to_owned()
    }

    /// A warning for each check that the scenario asks for and the run cannot make, and the product's own.
    pub fn warnings(&self) -> impl Iterator<Item = Warning> {
        let warning = |(check, reason): &(String, String)| {
            Warning::new("unchecked", check, format!("{check} was not checked: {reason}"))
        };
        self.unchecked.iter().map(warning).chain(product::of(self.plan.system()).warnings(&self.plan))
    }
}

/// Finds the plan's releases, checks that they can run it, and fills the cache. Returns `None` for a plan on the
/// built-in brokers. Must be called outside a simulation.
///
/// # Errors
/// The reason, and a line with `help:`.
pub fn prepare(plan: &Plan, train: Train<'_>) -> Result<Option<Prepared>, String> {
    if !plan.original.is_selected() {
        return Ok(None);
    }
    if !tracer::IS_SUPPORTED || !cfg!(target_arch = "x86_64") {
        return Err("an original broker runs in simulated time only on x86-64 Linux\n\
                    help: leave out --original, or use a Linux container"
            .into());
    }
    let product = product::of(plan.system());
    adapt::refuse_unsupported(plan)?;
    let mut folders = product::Folders::new();
    for release in plan.original_releases() {
        if folders.iter().all(|(known, _)| known != release) {
            folders.push((release.clone(), location::find(plan.system(), release)?));
        }
    }
    let (new, versions) = product.prepare(plan, &folders, train)?;
    let releases = versions.iter().map(|version| format!("{} {version}", plan.system().title())).collect();
    let adapt::Adapted { plan, oracles, unchecked, marks } = adapt::remove_unobservable_checks(plan, product);
    let mut record = OriginalRecord { releases, ..OriginalRecord::default() };
    let conditions = unchecked.iter().map(|(check, _)| check.clone()).filter(|check| !oracles.contains(check));
    record.unchecked = conditions.chain(oracles.clone()).chain(marks).collect();
    Ok(Some(Prepared { plan, new, version: versions[0].clone(), record, unchecked }))
}

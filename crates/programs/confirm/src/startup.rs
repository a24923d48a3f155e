//! Waits for the steps of a cluster's start, and reports their progress.

use std::cell::Cell;
use std::path::Path;
use std::time::{Duration, Instant};

use plan::FaultKind;

use crate::error::ConfirmError;
use crate::machines::Machines;
use crate::plan::RealPlan;

/// The timeout of one step. Six JVMs need minutes on a small machine that has other work.
const STEP_TIMEOUT: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The interval between progress reports during a long step.
const REPORT_INTERVAL: Duration = Duration::from_secs(5);

/// One start of a cluster.
pub struct Startup<'a> {
    machines: &'a Machines,
    real: &'a RealPlan,
    version: &'a str,
    progress: &'a dyn Fn(&str),
    started_at: Instant,
    last_report: Cell<Instant>,
}

impl<'a> Startup<'a> {
    /// `version` is the installation's, for the lines that `progress` gets.
    pub fn new(
        machines: &'a Machines,
        real: &'a RealPlan,
        version: &'a str,
        progress: &'a dyn Fn(&str),
    ) -> Startup<'a> {
        let now = Instant::now();
        Startup { machines, real, version, progress, started_at: now, last_report: Cell::new(now) }
    }

    fn report(&self, step: &str) {
        self.last_report.set(Instant::now());
        let (product, seconds) = (self.real.plan.system().title(), self.started_at.elapsed().as_secs());
        (self.progress)(&format!("{product} {}, {seconds} s: {step}", self.version));
    }

    /// Waits until `is_done` has been true for each machine.
    pub fn wait(
        &self,
        step: &str,
        names: &[String],
        is_done: impl Fn(&str) -> Result<bool, ConfirmError>,
    ) -> Result<(), ConfirmError> {
        let deadline = Instant::now() + STEP_TIMEOUT;
        self.report(&format!("{step} {}", names.join(", ")));
        for (index, name) in names.iter().enumerate() {
            while !is_done(name)? {
                let waiting = format!("{step} {}", names[index..].join(", "));
                if Instant::now() > deadline {
                    let system = self.real.plan.system();
                    return Err(ConfirmError::NotReady { system, seconds: STEP_TIMEOUT.as_secs(), waiting });
                }
                if self.last_report.get().elapsed() >= REPORT_INTERVAL {
                    self.report(&waiting);
                }
                std::thread::sleep(POLL_INTERVAL);
            }
        }
        Ok(())
    }

    /// Like [`Startup::wait`], but fails if a process exits.
    pub fn wait_for_running(
        &self,
        step: &str,
        names: &[String],
        is_done: impl Fn(&str) -> bool,
    ) -> Result<(), ConfirmError> {
        self.wait(step, names, |name| match self.machines.has_ended(name) {
            true => Err(self.machines.not_started(name)),
            false => Ok(is_done(name)),
        })
    }

    /// Prepares the disks of the running machines for the plan's faults, and reports that the cluster is ready.
    pub fn finish(self, names: &[String]) -> Result<(), ConfirmError> {
        // The kernel writes these files back soon after a real start. ZooKeeper does not sync its first snapshot, and cannot start without it.
        if self
            .real
            .plan
            .faults
            .iter()
            .any(|it| matches!(it.kind, FaultKind::PowerLoss { .. } | FaultKind::ReplaceDisk { .. }))
        {
            names.iter().try_for_each(|name| self.machines.disk(name).sync_new_files())?;
        }
        if let Some(shim) = &self.real.fsync_shim {
            names.iter().try_for_each(|name| self.check_shim_loaded(name, shim))?;
        }
        self.report("ready");
        Ok(())
    }

    /// Checks that a process has loaded the fsync shim. Without it, a power loss would also drop synced data.
    fn check_shim_loaded(&self, name: &str, shim: &Path) -> Result<(), ConfirmError> {
        let maps =
            std::fs::read_to_string(format!("/proc/{}/maps", self.machines.process_id(name).unwrap_or_default()))?;
        if maps.contains(&*shim.to_string_lossy()) {
            return Ok(());
        }
        Err(ConfirmError::Mismatch(format!(
            "the process of {name} ignores LD_PRELOAD, so a power loss cannot be imitated"
        )))
    }
}

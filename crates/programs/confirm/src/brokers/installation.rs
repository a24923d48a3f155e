//! Answers questions about an installation through the [`Release`] of its kind of broker.

use plan::{Plan, System};

use super::implementation;
use crate::error::ConfirmError;
use crate::installation::Installation;
use crate::system::Release;

impl Installation {
    /// The kind of broker.
    pub fn system(&self) -> System {
        self.release().system()
    }

    /// The release's version, such as `4.2.5`.
    pub fn version(&self) -> &str {
        self.release().version()
    }

    /// The product and its version, such as `RabbitMQ 4.2.5`.
    pub fn title(&self) -> String {
        format!("{} {}", self.system().title(), self.version())
    }

    /// Checks that this installation can run the plan's cluster.
    ///
    /// # Errors
    /// If the plan has no cluster, is for another kind of broker, or needs another release.
    pub fn check(&self, plan: &Plan) -> Result<(), ConfirmError> {
        if !plan.has_cluster() {
            let name = &plan.name;
            return Err(ConfirmError::Mismatch(format!("{name} has no cluster, and cannot run on {}", self.title())));
        }
        if plan.system() != self.system() {
            let (name, planned) = (&plan.name, plan.system().title());
            return Err(ConfirmError::Mismatch(format!("{name} is for {planned}, and cannot run on {}", self.title())));
        }
        self.release().check(plan)
    }

    pub(crate) fn release(&self) -> &dyn Release {
        let release = System::ALL.iter().find_map(|system| implementation(*system).release(self));
        release.expect("each variant belongs to a system")
    }
}

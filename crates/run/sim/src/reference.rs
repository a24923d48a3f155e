//! Keeps the effects of the undisturbed runs that `expect.reference` compares with.

use std::sync::{Arc, Mutex};

use harness::judge::flows::Effects;
use plan::Plan;

use crate::RunError;

/// The number of references that are kept. A table of crash points has one more for each service with a second instance.
const MAX_KEPT: usize = 8;

/// The effects of an undisturbed run, or the reason why it has failed.
pub(crate) type Reference = Arc<Result<Effects, String>>;

/// The latest references with their plans. Clones share them.
///
/// A reference is valid only while the programs' files stay the same, so this must not outlive a command.
#[derive(Clone, Default)]
pub struct References(Arc<Mutex<Vec<(Plan, Reference)>>>);

impl References {
    /// The reference with this plan. Calls `run` unless it is known.
    pub(crate) fn get(
        &self,
        plan: Plan,
        run: impl FnOnce(&Plan) -> Result<Result<Effects, String>, RunError>,
    ) -> Result<Reference, RunError> {
        let kept = || self.0.lock().expect("the lock is not poisoned");
        if let Some((_, reference)) = kept().iter().find(|(known, _)| *known == plan) {
            return Ok(reference.clone());
        }
        let reference = Arc::new(run(&plan)?);
        let mut kept = kept();
        kept.insert(0, (plan, reference.clone()));
        kept.truncate(MAX_KEPT);
        Ok(reference)
    }
}

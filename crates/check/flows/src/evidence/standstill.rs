//! Defines the state of a service that has stopped working. `describe` finds it, and `cause` names a finding by it.

use steps::StepName;

/// The last signs of life of a flow's programs.
pub struct Standstill {
    /// All evidence, as sentences without the last full stop.
    pub text: String,
    /// The error that the program has printed, and its last failed request or attempt to connect. Without these, its last request.
    pub diagnosis: String,
    /// The last request that got an error.
    pub failed_request: Option<StepName>,
}

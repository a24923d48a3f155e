//! Starts runs from the gallery and from the map.

use crate::app::App;
use crate::run::QuickFault;

/// The state of the gallery and of the runs that it started.
#[derive(Default)]
pub(crate) struct StartState {}

impl App {
    /// Reruns the plan with `fault` at the focus.
    pub(super) fn inject(&mut self, _fault: QuickFault) {}

    /// Shows the gallery of scenarios.
    pub(super) fn show_gallery(&mut self) {}

    /// Called after a loaded trace has been shown.
    pub(super) fn on_trace_opened(&mut self, _is_beside: bool) {}
}

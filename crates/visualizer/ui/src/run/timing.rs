//! Computes the start or the length that a fault gets when its bar is dragged.

use plan::{Duration, FaultForm, Plan, Trigger};
use trace::Name;

/// A dragged time is a multiple of this, in ns.
const STEP: u64 = 500_000_000;

/// The part of a fault's bar that is dragged.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Handle {
    Bar,
    End,
}

/// A new value for one key of a fault.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct TimeChange {
    /// `at`, or the key that ends the fault.
    pub(crate) key: &'static str,
    pub(crate) value: Duration,
}

/// The times of a fault that begins at a fixed time. All are in ns.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Timing {
    /// From the end of the warm-up.
    pub(crate) start: u64,
    pub(crate) length: u64,
    /// `None` for a fault without a duration.
    pub(crate) length_key: Option<&'static str>,
    /// The length of the phase in which faults are active.
    pub(crate) chaos: u64,
}

/// The key with the duration of this kind of fault.
pub(crate) fn length_key(form: &FaultForm) -> Option<&'static str> {
    ["for", "down"].into_iter().find(|key| form.parameters.iter().any(|parameter| parameter.name == *key))
}

impl Timing {
    /// The timing of a fault that has lasted `length`. `None` if a condition or a program's step triggers it.
    pub(crate) fn of(plan: &Plan, id: Name, length: u64) -> Option<Timing> {
        let fault = plan.faults.iter().find(|fault| fault.id == id.as_str() && fault.step.is_none())?;
        let Trigger::At(start) = fault.trigger else { return None };
        let length_key = length_key(fault.kind.fault_type().form());
        Some(Timing { start: start.nanos(), length, length_key, chaos: plan.phases.chaos.nanos() })
    }

    /// The timing after `handle` has moved by `distance` ns. The moved edge is at a round time within the chaos phase.
    pub(crate) fn dragged(self, handle: Handle, distance: f64) -> Timing {
        let round = |time: u64| ((time as f64 + distance).max(0.0) / STEP as f64).round() as u64 * STEP;
        match handle {
            Handle::Bar => Timing { start: round(self.start).min(self.chaos.saturating_sub(1) / STEP * STEP), ..self },
            Handle::End => {
                let longest = self.chaos.saturating_sub(self.start).next_multiple_of(STEP);
                Timing { length: round(self.length).min(longest).max(STEP), ..self }
            }
        }
    }

    /// The change that leads from this timing to `new`, if they differ.
    pub(crate) fn change_to(self, new: Timing) -> Option<TimeChange> {
        if new.start != self.start {
            Some(TimeChange { key: "at", value: Duration::from_nanos(new.start) })
        } else if new.length != self.length {
            Some(TimeChange { key: self.length_key?, value: Duration::from_nanos(new.length) })
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dragged_fault_gets_round_times_within_the_chaos_phase() {
        const SECOND: u64 = 1_000_000_000;
        let timing =
            Timing { start: 2 * SECOND + 123, length: 5 * SECOND, length_key: Some("down"), chaos: 30 * SECOND };
        let drag = |handle, seconds: f64| {
            let change = timing.change_to(timing.dragged(handle, seconds * 1e9))?;
            Some(format!("{} = {}", change.key, change.value))
        };
        assert_eq!(drag(Handle::Bar, 3.1).unwrap(), "at = 5s");
        assert_eq!(drag(Handle::Bar, -9.0).unwrap(), "at = 0s");
        assert_eq!(drag(Handle::Bar, 99.0).unwrap(), "at = 29500ms");
        assert_eq!(drag(Handle::End, -9.0).unwrap(), "down = 500ms");
        assert_eq!(drag(Handle::End, 99.0).unwrap(), "down = 28s");
        assert_eq!(drag(Handle::End, 0.1), None);
    }
}

//! The historical flaws that a scenario can switch on. Crate `flaws` declares them.

use crate::Flaw;

/// Every flaw, in catalogue order.
pub static FLAWS: &[Flaw] = flaws::kafka::CATALOGUE;

/// Looks up a flaw by name.
pub fn flaw(name: &str) -> Option<&'static Flaw> {
    FLAWS.iter().find(|flaw| flaw.name == name)
}

//! The historical flaws that a scenario can switch on. Crate `flaws` declares them.

use crate::Flaw;

/// Kafka's flaws, in catalogue order.
pub static FLAWS: &[Flaw] = flaws::kafka::CATALOGUE;

/// Looks up one of Kafka's flaws by name.
pub fn flaw(name: &str) -> Option<&'static Flaw> {
    FLAWS.iter().find(|flaw| flaw.name == name)
}

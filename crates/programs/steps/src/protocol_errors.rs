//! Defines the errors that no correct client can make under any fault. The README decides all errors of all protocols.

use std::collections::BTreeMap;

use crate::labels::MAX_ENTRIES;
use crate::{Role, Step};

/// A breach of a broker's protocol, which the frames of one connection show.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProtocolError {
    /// An acknowledgement or a rejection of a delivery that has had one.
    SettledTwice,
    /// The same of a delivery that the broker had settled when it sent it.
    SettledAutomatic,
    /// Both `tx.select` and `confirm.select` on one channel.
    MixedModes,
    /// A `basic.publish` before the content of the channel's previous one is complete.
    InterleavedPublishes,
    /// An `attach` with the handle of a link that the client has not detached.
    HandleInUse,
    /// A `Produce` whose `acks` is not 0, 1 or -1.
    InvalidAcks,
}

impl ProtocolError {
    /// The error as the rest of a sentence that begins with the service.
    pub fn text(self) -> &'static str {
        match self {
            ProtocolError::SettledTwice => "acknowledged or rejected one delivery twice",
            ProtocolError::SettledAutomatic => {
                "acknowledged or rejected a delivery, although it consumes with automatic acknowledgement"
            }
            ProtocolError::MixedModes => "selected both transactions and confirms on one channel",
            ProtocolError::InterleavedPublishes => "began a publish in the middle of another on the same channel",
            ProtocolError::HandleInUse => "attached a link with the handle of another that is still attached",
            ProtocolError::InvalidAcks => "produced with a value of `acks` that Kafka does not have",
        }
    }

    /// The change that avoids the error, as sentences.
    pub fn remedy(self) -> &'static str {
        match self {
            ProtocolError::SettledTwice => {
                "Acknowledge or reject each delivery in one place, so that no path through the handler does it twice."
            }
            ProtocolError::SettledAutomatic => "Switch automatic acknowledgement off.",
            ProtocolError::MixedModes => "Use either transactions or confirms on a channel.",
            ProtocolError::InterleavedPublishes => "Give each thread its own channel, or publish under a lock.",
            ProtocolError::HandleInUse => {
                "The library chooses the handles. Use a session from one thread at a time, or look for a newer version."
            }
            ProtocolError::InvalidAcks => "Set `acks` to 0, 1 or all.",
        }
    }
}

/// The deliveries of one process on all its connections, by [`Step::delivery_key`]. `T` describes a step.
///
/// After a reconnection, a late acknowledgement can have the tag of a new delivery, whose own then looks like a second one. So a
/// second acknowledgement is an error only if the process has got exactly one delivery with its key.
pub struct Deliveries<T>(BTreeMap<u64, Delivery<T>>);

struct Delivery<T> {
    is_only_one: bool,
    /// The first step that has settled it by its key.
    settlement: Option<T>,
}

impl<T> Default for Deliveries<T> {
    fn default() -> Self {
        Deliveries(BTreeMap::new())
    }
}

impl<T: Clone> Deliveries<T> {
    /// Notes a step. Returns its error unless a fault may explain it, with the earlier step that has settled its delivery.
    pub fn add(&mut self, step: &Step, describe: impl FnOnce() -> T) -> Option<(ProtocolError, Option<T>)> {
        let Some(key) = step.delivery_key else { return Some((step.protocol_error?, None)) };
        if step.role == Role::Input {
            if let Some(earlier) = self.0.get_mut(&key) {
                earlier.is_only_one = false;
            } else if self.0.len() < MAX_ENTRIES {
                self.0.insert(key, Delivery { is_only_one: true, settlement: None });
            }
            return None;
        }
        let delivery = self.0.get_mut(&key).filter(|delivery| delivery.is_only_one)?;
        let Some(error) = step.protocol_error else {
            delivery.settlement.get_or_insert_with(describe);
            return None;
        };
        Some((error, delivery.settlement.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::StepName;

    /// The error of a second acknowledgement of the key 1, after deliveries with these keys and a first acknowledgement.
    fn error_after(keys: &[u64]) -> Option<(ProtocolError, Option<&'static str>)> {
        let step = |role, key| Step { delivery_key: Some(key), ..Step::new(StepName::new("a"), role) };
        let mut deliveries = Deliveries::default();
        for key in keys {
            assert_eq!(deliveries.add(&step(Role::Input, *key), || "delivery"), None);
        }
        assert_eq!(deliveries.add(&step(Role::Acknowledge, 1), || "first"), None);
        let second = Step { protocol_error: Some(ProtocolError::SettledTwice), ..step(Role::Acknowledge, 1) };
        deliveries.add(&second, || "second")
    }

    #[test]
    fn a_second_acknowledgement_is_an_error_unless_another_channel_has_had_its_tag_too() {
        assert_eq!(error_after(&[1, 2]), Some((ProtocolError::SettledTwice, Some("first"))));
        assert_eq!([error_after(&[1, 2, 1]), error_after(&[2])], [None, None]);
    }
}

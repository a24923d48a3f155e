//! Selects and constructs the oracles that [`OracleId`] lists. Their slugs and descriptions are in crate `scenario`.

use judge::Context;
use plan::OracleId;

use crate::judge::Oracle;
use crate::{history, invariant, share};

/// The slug of each of Kafka's oracles, in the order of reports.
pub const SLUGS: [&str; OracleId::ALL.len()] = {
    let mut slugs = [""; OracleId::ALL.len()];
    let mut index = 0;
    while index < slugs.len() {
        slugs[index] = OracleId::ALL[index].slug();
        index += 1;
    }
    slugs
};

/// An entry of `expect.always` that names no oracle.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("there is no oracle `{0}`; `odradek explain oracles` lists them")]
pub struct UnknownOracle(pub String);

/// Resolves `expect.always` to slugs: `default` selects all oracles, and `-slug` removes one. A list of only removals
/// starts from `default`.
///
/// # Errors
/// [`UnknownOracle`] if an entry is neither `default` nor a slug.
pub fn select<S: AsRef<str>>(always: &[S]) -> Result<Vec<&'static str>, UnknownOracle> {
    let has_only_removals = !always.is_empty() && always.iter().all(|entry| entry.as_ref().starts_with('-'));
    let mut chosen = [has_only_removals; SLUGS.len()];
    for entry in always {
        let entry = entry.as_ref();
        let (slug, is_enabled) = entry.strip_prefix('-').map_or((entry, true), |slug| (slug, false));
        if slug == "default" {
            chosen.fill(is_enabled);
            continue;
        }
        let index = SLUGS.iter().position(|known| *known == slug).ok_or_else(|| UnknownOracle(slug.into()))?;
        chosen[index] = is_enabled;
    }
    Ok(SLUGS.iter().zip(chosen).filter(|(_, chosen)| *chosen).map(|(slug, _)| *slug).collect())
}

/// Constructs an oracle in its initial state.
pub(crate) fn create(id: OracleId) -> Box<dyn Oracle> {
    match id {
        OracleId::CommittedDurability => Box::<invariant::committed_durability::CommittedDurability>::default(),
        OracleId::LogMatching => Box::<invariant::log_matching::LogMatching>::default(),
        OracleId::LogShape => Box::<invariant::log_shape::LogShape>::default(),
        OracleId::OneLeaderPerEpoch => Box::<invariant::one_leader::OneLeader>::default(),
        OracleId::HighWatermark => Box::<invariant::high_watermark::HighWatermark>::default(),
        OracleId::IsrSafety => Box::<invariant::isr_safety::IsrSafety>::default(),
        OracleId::Visibility => Box::<invariant::visibility::Visibility>::default(),
        OracleId::ControlFencing => Box::<invariant::control_fencing::ControlFencing>::default(),
        OracleId::Ensemble => Box::<invariant::ensemble::Ensemble>::default(),
        OracleId::Idempotence => Box::<invariant::idempotence::Idempotence>::default(),
        OracleId::TransactionAtomicity => Box::<invariant::transaction_atomicity::TransactionAtomicity>::default(),
        OracleId::LastStableOffset => Box::<invariant::last_stable_offset::LastStableOffset>::default(),
        OracleId::ProducerFencing => Box::<invariant::producer_fencing::ProducerFencing>::default(),
        OracleId::Assignment => Box::<invariant::assignment::Assignment>::default(),
        OracleId::GroupOffsets => Box::<invariant::group_offsets::GroupOffsets>::default(),
        OracleId::ExactlyOnce => Box::<history::exactly_once::ExactlyOnce>::default(),
        OracleId::Retention => Box::<invariant::retention::Retention>::default(),
        OracleId::Recovery => Box::<invariant::recovery::Recovery>::default(),
        OracleId::ListOffsets => Box::<invariant::list_offsets::ListOffsets>::default(),
        OracleId::Liveness => Box::<invariant::liveness::Liveness>::default(),
        OracleId::ClientContract => Box::<invariant::client_contract::ClientContract>::default(),
        OracleId::Quorum => Box::<invariant::quorum::Quorum>::default(),
        OracleId::OneHolder => Box::<share::one_holder::OneHolder>::default(),
        OracleId::ShareWindow => Box::<share::window::ShareWindow>::default(),
        OracleId::Delivery => Box::<share::delivery::Delivery>::default(),
        OracleId::LostWrite => Box::<history::lost_write::LostWrite>::default(),
        OracleId::Duplicate => Box::<history::duplicate::Duplicate>::default(),
        OracleId::InconsistentOffsets => Box::<history::inconsistent_offsets::InconsistentOffsets>::default(),
        OracleId::AbortedRead => Box::<history::uncommitted_read::AbortedRead>::default(),
        OracleId::PrecommittedRead => Box::<history::uncommitted_read::PrecommittedRead>::default(),
        OracleId::NonmonotonicPoll => Box::<history::nonmonotonic_poll::NonmonotonicPoll>::default(),
        OracleId::PollSkip => Box::<history::poll_skip::PollSkip>::default(),
        OracleId::Unseen => Box::<history::unseen::Unseen>::default(),
        OracleId::Redelivery => Box::<history::redelivery::Redelivery>::default(),
        OracleId::Unprocessed => Box::<history::unprocessed::Unprocessed>::default(),
        OracleId::Skipped => Box::<history::skipped::Skipped>::default(),
        OracleId::NeverRead => Box::<history::never_read::NeverRead>::default(),
        OracleId::OutOfOrder => Box::<history::out_of_order::OutOfOrder>::default(),
        OracleId::Preconditions => Box::<invariant::preconditions::Preconditions>::default(),
    }
}

/// Whether the oracle has anything to check in a run with this context. For example, the group oracles need a client
/// in a group, and `retention` needs a topic that expires or is compacted. (Internal topics hardly ever do or are.)
pub(crate) fn applies(id: OracleId, context: &Context) -> bool {
    // An oracle that the scenario names always runs, so that the report shows if it was vacuous.
    if context.named.contains(id.slug()) {
        return true;
    }
    match id {
        OracleId::Retention => {
            let mut user_topics = context.topics.iter().filter(|(name, _)| !name.as_str().starts_with("__"));
            user_topics.any(|(_, topic)| topic.compacted || topic.expires)
        }
        OracleId::Ensemble | OracleId::ControlFencing => !context.kraft,
        // A program may use a share group that no scenario declares. The judge omits their reports if none does.
        OracleId::OneHolder | OracleId::ShareWindow | OracleId::Delivery => true,
        OracleId::Unprocessed | OracleId::NeverRead if !context.share_groups.is_empty() => true,
        OracleId::Quorum => context.kraft,
        // Nodes record the events for this oracle only if the scenario names it.
        OracleId::Preconditions => false,
        OracleId::Skipped => context.clients.values().any(|spec| spec.may_skip),
        OracleId::Redelivery => context.forbids_redelivery(),
        OracleId::ExactlyOnce => context.clients.values().any(|spec| spec.output.is_some()),
        OracleId::TransactionAtomicity
        | OracleId::LastStableOffset
        | OracleId::ProducerFencing
        | OracleId::AbortedRead
        | OracleId::PrecommittedRead => context.clients.values().any(|spec| spec.transactional),
        OracleId::Assignment | OracleId::GroupOffsets | OracleId::Unprocessed | OracleId::NeverRead => {
            !context.programs.is_empty() || context.clients.values().any(|spec| spec.group.is_some())
        }
        OracleId::CommittedDurability
        | OracleId::LogMatching
        | OracleId::LogShape
        | OracleId::OneLeaderPerEpoch
        | OracleId::HighWatermark
        | OracleId::IsrSafety
        | OracleId::Visibility
        | OracleId::Idempotence
        | OracleId::Recovery
        | OracleId::ListOffsets
        | OracleId::Liveness
        | OracleId::ClientContract
        | OracleId::LostWrite
        | OracleId::Duplicate
        | OracleId::InconsistentOffsets
        | OracleId::NonmonotonicPoll
        | OracleId::PollSkip
        | OracleId::Unseen
        | OracleId::OutOfOrder => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn select_expands_default_and_removes_slugs_with_a_minus() {
        assert_eq!(select(&["default"]).expect("known"), SLUGS);
        let without_liveness = select(&["default", "-liveness"]).expect("known");
        assert_eq!(without_liveness.len(), SLUGS.len() - 1);
        assert!(!without_liveness.contains(&"liveness"));
        assert_eq!(select(&["-liveness"]).expect("known"), without_liveness);
        assert_eq!(select(&["unseen", "lost-write"]).expect("known"), ["lost-write", "unseen"]);
        assert_eq!(select(&["-lost-wrte"]), Err(UnknownOracle("lost-wrte".into())));
    }
}

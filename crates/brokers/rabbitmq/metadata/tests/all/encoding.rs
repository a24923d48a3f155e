//! Tests snapshots and retries over random sequences of commands.

use odradek_rabbitmq_metadata::*;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::support::*;

fn command((kind, first, second, flag): (u8, usize, usize, bool)) -> Command {
    let [name, other] = [first, second].map(|index| ["a", "b", "c"][index]);
    match kind {
        0 | 1 => Command::DeclareExchange(Exchange { auto_delete: flag, ..with_alternate(name, "b") }),
        2 | 3 => Command::DeclareQueue(Queue { owner: flag.then_some(7), ..queue(name) }),
        4 | 5 => Command::Bind(Binding { arguments: table(&[("k", flag.into())]), ..to_queue(name, other, "") }),
        6 | 7 => Command::Bind(to_exchange(name, other, "k")),
        8 => Command::Unbind(to_exchange(name, other, "k")),
        9 => Command::DeleteExchange { vhost: "/".into(), name: name.into(), if_unused: flag },
        10 => Command::DeleteQueue { id: (6 * first + 2 * second + 1) as u64, reason: DeleteReason::Expired },
        11 => Command::DeleteTransientQueues { node: 1, except_incarnation: flag.then_some(0) },
        12 => Command::SetPolicy(policy(name, other, -3, ApplyTo::ClassicQueues)),
        13 => Command::ClearPolicy { vhost: "/".into(), name: name.into() },
        14 => Command::SetOperatorPolicy(policy(name, other, 1, ApplyTo::Streams)),
        15 => Command::clear_policy(PolicyKind::Operator, "/", name),
        _ => Command::AddVirtualHost(name.into()),
    }
}

fn commands() -> impl Strategy<Value = Vec<Command>> {
    vec((0..17_u8, 0..3_usize, 0..3_usize, any::<bool>()).prop_map(command), 0..50)
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn a_retry_changes_nothing_and_a_snapshot_restores_the_state(commands in commands()) {
        let mut store = Store::default();
        for command in &commands {
            let before = store.metadata.clone();
            let first = store.apply(command);
            prop_assert_eq!(first.changes.is_empty(), store.metadata == before);
            let retry = store.apply(command);
            prop_assert_eq!((retry.result.err(), retry.changes), (first.result.err(), Vec::new()));
        }
        prop_assert_eq!(Metadata::restore(store.metadata.snapshot()), Ok(store.metadata));
    }

    #[test]
    fn a_damaged_snapshot_is_refused_or_gives_a_consistent_state(commands in commands(), at in 0..10_000_usize, byte: u8) {
        let mut store = Store::default();
        commands.iter().for_each(|command| _ = store.apply(command));
        let mut snapshot = store.metadata.snapshot().to_vec();
        let at = at % snapshot.len();
        prop_assert!(Metadata::restore(snapshot[..at].to_vec().into()).is_err());
        snapshot[at] = byte;
        if let Ok(metadata) = Metadata::restore(snapshot.into()) {
            prop_assert_eq!(Metadata::restore(metadata.snapshot()), Ok(metadata));
        }
    }
}

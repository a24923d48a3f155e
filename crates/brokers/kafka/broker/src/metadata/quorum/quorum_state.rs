//! Persists a voter's election state in the file `quorum-state`, in Kafka's format (`QuorumStateData`, version 1).

use std::io;

use host::Disk;
use quorum::ElectionState;
use serde::{Deserialize, Serialize};

const PATH: &str = "metadata/quorum-state";
/// The id in the file when there is no leader or no vote.
const NO_NODE: i32 = -1;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct QuorumState {
    leader_id: i32,
    leader_epoch: i32,
    voted_id: i32,
    #[serde(rename = "data_version")]
    data_version: i16,
}

/// Reads the election state. An unreadable file counts as missing, since it is only ever replaced atomically.
pub(super) fn read(disk: &Disk) -> ElectionState {
    let state = disk.read(PATH).ok().and_then(|bytes| serde_json::from_slice::<QuorumState>(&bytes).ok());
    let to_option = |id: i32| Some(id).filter(|id| *id != NO_NODE);
    state.map_or(ElectionState::default(), |state| ElectionState {
        epoch: state.leader_epoch,
        voted: to_option(state.voted_id),
        leader: to_option(state.leader_id),
    })
}

/// Replaces the file atomically and durably.
pub(super) async fn write(disk: &Disk, stored: ElectionState) -> io::Result<()> {
    let state = QuorumState {
        leader_id: stored.leader.unwrap_or(NO_NODE),
        leader_epoch: stored.epoch,
        voted_id: stored.voted.unwrap_or(NO_NODE),
        data_version: 1,
    };
    let bytes = serde_json::to_vec(&state).expect("plain data serializes to JSON");
    disk.write_atomically(PATH, &bytes).await
}

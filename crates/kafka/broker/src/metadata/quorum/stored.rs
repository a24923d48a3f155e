//! `quorum-state`: what a replica of the metadata log must not forget, in Kafka's form (QuorumStateData, version 1).

use std::io;

use host::Disk;
use quorum::ElectionState;
use serde::{Deserialize, Serialize};

const PATH: &str = "metadata/quorum-state";
/// Stands for no one.
const NO_ONE: i32 = -1;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct QuorumState {
    leader_id: i32,
    leader_epoch: i32,
    voted_id: i32,
    #[serde(rename = "data_version")]
    data_version: i16,
}

/// What was written last. A file that cannot be read counts as none: it is replaced as a whole.
pub(super) fn read(disk: &Disk) -> ElectionState {
    let state = disk.read(PATH).ok().and_then(|bytes| serde_json::from_slice::<QuorumState>(&bytes).ok());
    let some = |id: i32| Some(id).filter(|id| *id != NO_ONE);
    state.map_or(ElectionState::default(), |state| ElectionState {
        epoch: state.leader_epoch,
        voted: some(state.voted_id),
        leader: some(state.leader_id),
    })
}

/// Replaces the file; it is on the disk afterwards.
pub(super) async fn write(disk: &Disk, stored: ElectionState) -> io::Result<()> {
    let state = QuorumState {
        leader_id: stored.leader.unwrap_or(NO_ONE),
        leader_epoch: stored.epoch,
        voted_id: stored.voted.unwrap_or(NO_ONE),
        data_version: 1,
    };
    let bytes = serde_json::to_vec(&state).expect("plain data becomes JSON");
    disk.write_atomically(PATH, &bytes).await
}

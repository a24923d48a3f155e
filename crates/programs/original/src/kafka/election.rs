//! Lets a new KRaft quorum hold its first election at once.
//!
//! Voters that know no leader send Fetch requests to each other without a pause, until an election timeout ends. Those
//! 1,500 requests cost as much CPU time as ten simulated seconds. So one voter starts as if it had been restarted just
//! after its first timeout. No setting changes, and later elections are Kafka's own.

use harness::context::RunContext;
use program_harness::original::folder_of;
use trace::Name;

use super::properties::Role;

/// The file in which a voter stores its epoch and its vote.
const QUORUM_STATE: &str = "data/__cluster_metadata-0/quorum-state";

/// The file that makes a node the candidate of epoch 1, if the seed has chosen that node. A disk that replaces another
/// never has it, because the node would then vote twice in one epoch.
pub(super) fn first_vote(run: &RunContext, role: Role) -> Option<(String, Vec<u8>)> {
    let voters = voters(&run.plan);
    if voters.len() < 2 || folder_of(run, Name::new(&role.name())).is_some() {
        return None;
    }
    let candidate = voters[run.world.entropy("first candidate").below(voters.len() as u64) as usize];
    (candidate == role).then(|| (QUORUM_STATE.to_owned(), quorum_state(candidate, &voters).into_bytes()))
}

/// Dedicated controllers come before the brokers, and combined ones are the first brokers.
fn voters(plan: &::plan::Plan) -> Vec<Role> {
    Role::all(plan).into_iter().take(plan.quorum().controllers as usize).collect()
}

/// Version 0 of the file, which every release with static voters reads.
fn quorum_state(candidate: Role, voters: &[Role]) -> String {
    let voters: Vec<String> = voters.iter().map(|voter| format!(r#"{{"voterId":{}}}"#, voter.id())).collect();
    let (vote, voters) = (format!(r#""leaderId":-1,"leaderEpoch":1,"votedId":{}"#, candidate.id()), voters.join(","));
    format!(r#"{{"clusterId":"",{vote},"appliedOffset":0,"currentVoters":[{voters}],"data_version":0}}"#)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::plan;

    #[test]
    fn the_first_vote_names_the_candidate_and_all_dedicated_controllers() {
        let voters = voters(&plan("controllers = 3", ""));
        let state = quorum_state(voters[1], &voters);
        assert!(state.contains(r#""leaderEpoch":1,"votedId":3002,"#), "{state}");
        assert!(state.contains(r#"[{"voterId":3001},{"voterId":3002},{"voterId":3003}]"#), "{state}");
    }
}

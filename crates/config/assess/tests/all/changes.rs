//! Tests of the fixes on edited files, with scripted results.

use std::collections::BTreeMap;

use deployment::{Input, Options, Sources};
use odradek_assess::{Assessment, ChangeOptions, Failure, LeftOutReason, PatchScope, Rollout, assess_and_edit};
use plan::Plan;

use crate::scripted::{Answer, ScriptedRunner};
use crate::support::finding;

/// Assesses a file, with a patch for `scope`.
fn assess(text: &str, scope: PatchScope, accepted: &[&str], decide: impl Fn(&Plan) -> Answer) -> Assessment {
    let inputs = [Input { path: "file".into(), text: text.into(), is_from_folder: false }];
    let (files, options) = (BTreeMap::new(), Options::default());
    let sources = Sources::new(&inputs, &files, &options);
    let mut changes = ChangeOptions::default();
    (changes.patch, changes.accepted) = (Some(scope), accepted.iter().map(|id| (*id).to_owned()).collect());
    assess_and_edit(&sources.read().unwrap(), &sources, &changes, &mut ScriptedRunner::new(decide)).unwrap()
}

fn is(plan: &Plan, failure: Failure) -> bool {
    plan.name.starts_with(failure.id())
}

fn has_replicas(plan: &Plan) -> bool {
    plan.name.contains("topic-replication") || plan.name.contains("after-changes")
}

#[test]
#[ignore = "slow"]
fn a_fix_that_brings_a_loss_without_the_others_is_not_safe_in_place() {
    let text = "zookeeper.connect=a:2181,b:2181,c:2181\nbroker.id=1\nunclean.leader.election.enable=true\n";
    let patch = |does_harm: bool| {
        let assessment = assess(text, PatchScope::RunningCluster, &[], |plan| {
            let is_clean = plan.name.contains("unclean-election") || plan.name.contains("after-patch");
            match has_replicas(plan) {
                false if is(plan, Failure::Crash) => Answer::Stops,
                false if is(plan, Failure::Pause) && is_clean && does_harm => Answer::Lost,
                false if is(plan, Failure::SecondFailure) && !is_clean => Answer::Lost,
                _ => Answer::Fine,
            }
        });
        let is_in_place = finding(&assessment, "unclean-election").fix.as_ref().unwrap().rollout == Rollout::InPlace;
        (is_in_place, assessment.patch.unwrap().files.len())
    };
    assert_eq!([patch(false), patch(true)], [(true, 1), (false, 0)]);
}

#[test]
fn a_line_that_an_accepted_topic_shares_is_not_edited() {
    let text = "resource \"kafka_topic\" \"all\" {\n  for_each = toset([\"logs\", \"orders\"])\n  name = each.key\n  \
                partitions = 1\n  replication_factor = 1\n}\n";
    let patch = |accepted| {
        let decide =
            |plan: &Plan| if is(plan, Failure::Crash) && !has_replicas(plan) { Answer::Stops } else { Answer::Fine };
        assess(text, PatchScope::NewCluster, accepted, decide).patch.unwrap()
    };
    assert_eq!(patch(&[]).files[0].after, text.replace("factor = 1", "factor = 3"));
    let patch = patch(&["topic-replication/logs"]);
    assert_eq!((patch.files.len(), patch.left_out[0].reason), (0, LeftOutReason::ByHand));
}

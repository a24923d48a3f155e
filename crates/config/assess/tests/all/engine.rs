//! Tests of seeds, of the search for fixes and of the grouping into findings, with scripted results.

use std::collections::BTreeSet;

use odradek_assess::{Assessment, Effect, Failure, Rollout, Severity};
use plan::Plan;

use crate::scripted::{Answer, ScriptedRunner};
use crate::support::{assess_with, finding, ids, read_files};

const NODES: &str = "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@a:9093,2@b:9093,3@c:9093";

/// Three nodes, with `settings` for each.
fn assess_cluster(settings: &str, runner: &mut ScriptedRunner<impl Fn(&Plan) -> Answer>) -> Assessment {
    assess_with(&[("server.properties", &format!("{NODES}\n{settings}\n"))], &[], runner)
}

fn assess_scripted(settings: &str, decide: impl Fn(&Plan) -> Answer) -> Assessment {
    assess_cluster(settings, &mut ScriptedRunner::new(decide))
}

const SAFE: &str = "default.replication.factor=3\nmin.insync.replicas=2";
const UNREPLICATED: &str = "default.replication.factor=1\noffsets.topic.replication.factor=1";

fn is(plan: &Plan, failure: Failure) -> bool {
    plan.name.starts_with(failure.id())
}

/// Whether a scenario has the fix of a rule.
fn has(plan: &Plan, rule: &str) -> bool {
    plan.name.contains(rule)
}

fn answer_if(is_harmed: bool, harm: Answer) -> Answer {
    if is_harmed { harm } else { Answer::Fine }
}

/// A crash loses records with two of the seeds, until the topic has more replicas.
fn rare_loss(plan: &Plan) -> Answer {
    answer_if(is(plan, Failure::Crash) && !has(plan, "topic-replication") && plan.seed % 10 == 2, Answer::Lost)
}

#[test]
#[ignore = "slow"]
fn runs_that_disagree_get_twenty_seeds_and_so_does_their_fix() {
    let assessment = assess_scripted(UNREPLICATED, rare_loss);
    let evidence = &finding(&assessment, "topic-replication/any-topic").evidence[0];
    assert_eq!(evidence.before.to_string(), "lost in 2 of 20 runs");
    assert_eq!(evidence.before.run.seed, 2);
    let after = evidence.after.as_ref().unwrap();
    assert_eq!((after.effect, after.runs), (Effect::Fine, 20));
}

#[test]
#[ignore = "slow"]
fn no_scenario_runs_twice_with_one_seed_and_a_second_assessment_is_equal() {
    let (mut first, mut second) = (ScriptedRunner::new(rare_loss), ScriptedRunner::new(rare_loss));
    let assessment = assess_cluster(UNREPLICATED, &mut first);
    assert_eq!(assessment, assess_cluster(UNREPLICATED, &mut second));
    assert_eq!(first.runs, second.runs);
    let without_name = |text: &str| text.split_once('\n').unwrap().1.to_owned();
    let texts: BTreeSet<_> = first.runs.iter().map(|run| (without_name(&run.scenario.text), run.seed)).collect();
    let names: BTreeSet<_> = first.runs.iter().map(|run| (&run.scenario.name, run.seed)).collect();
    assert_eq!([texts.len(), names.len(), assessment.runs as usize], [first.runs.len(); 3]);
}

#[test]
fn runs_beyond_the_budget_get_one_seed() {
    let mut runner = ScriptedRunner::new(|_: &Plan| Answer::Fine);
    runner.events = 100_000_000;
    assess_cluster(UNREPLICATED, &mut runner);
    assert!(runner.runs.iter().all(|run| run.seed == 1));
}

#[test]
#[ignore = "slow"]
fn a_remedy_that_is_not_needed_is_no_finding() {
    let assessment = assess_scripted(UNREPLICATED, |plan| {
        answer_if(is(plan, Failure::Crash) && !has(plan, "offsets-replication"), Answer::Stops)
    });
    assert_eq!(ids(&assessment.findings), ["offsets-replication"]);
    assert!(assessment.findings[0].fix.as_ref().unwrap().together_with.is_empty());
}

#[test]
fn two_causes_of_one_cell_name_each_other() {
    let assessment = assess_scripted(UNREPLICATED, |plan| {
        let is_fixed = has(plan, "offsets-replication") && has(plan, "topic-replication");
        answer_if(is(plan, Failure::Crash) && !is_fixed, Answer::Stops)
    });
    let others = |id| &finding(&assessment, id).fix.as_ref().unwrap().together_with;
    assert_eq!(others("offsets-replication"), &["topic-replication/any-topic"]);
    assert_eq!(others("topic-replication/any-topic"), &["offsets-replication"]);
}

#[test]
#[ignore = "slow"]
fn a_loss_that_is_hidden_while_nothing_works_is_found_after_that_fix() {
    let mut runner = ScriptedRunner::new(|plan: &Plan| match has(plan, "above-brokers") {
        true => answer_if(is(plan, Failure::SecondFailure) && !has(plan, "unclean-election"), Answer::Lost),
        false => Answer::Stops,
    });
    let text = include_str!("../../../../../tests/cases/assess/compose-confluent-extends.yml");
    let assessment = assess_with(&[("compose.yml", text)], &[], &mut runner);
    assert_eq!(ids(&assessment.findings), ["unclean-election", "offsets-replication-above-brokers"]);
    let (hidden, hiding) = (&assessment.findings[0], &assessment.findings[1]);
    assert_eq!((hidden.severity, hiding.severity), (Severity::Lost, Severity::Stops));
    assert_eq!(hidden.fix.as_ref().unwrap().together_with, [hiding.id.as_str()]);
    assert_eq!(hiding.evidence.len(), assessment.table.iter().map(|row| row.cells.len()).sum::<usize>());
}

#[test]
fn a_loss_that_no_remedy_prevents_is_a_finding_without_a_fix() {
    let assessment = assess_scripted(UNREPLICATED, |plan| answer_if(is(plan, Failure::Pause), Answer::Lost));
    assert_eq!(ids(&assessment.findings), ["no-known-fix/pause-lost"]);
    assert_eq!((assessment.findings[0].severity, &assessment.findings[0].fix), (Severity::Lost, &None));
}

#[test]
fn the_harm_of_several_failures_at_once_is_a_limit() {
    let assessment = assess_scripted(SAFE, |plan| match is(plan, Failure::PowerLossOfAll) {
        true => answer_if(!has(plan, "flush"), Answer::Lost),
        false => answer_if(is(plan, Failure::Quorum), Answer::Stops),
    });
    assert_eq!(assessment.findings, []);
    assert_eq!(ids(&assessment.limits), ["flush", "several-failures"]);
}

#[test]
fn a_fix_that_makes_a_crash_worse_says_so() {
    let assessment = assess_scripted("default.replication.factor=3", |plan| match has(plan, "min-isr") {
        true => answer_if(is(plan, Failure::Crash), Answer::Stops),
        false => answer_if(is(plan, Failure::SecondFailure), Answer::Lost),
    });
    let caveat = finding(&assessment, "min-isr").fix.as_ref().unwrap().caveat.as_ref().unwrap();
    assert!(caveat.contains("the failure \"crash\" has the effect \"stops\""), "{caveat}");
}

#[test]
#[ignore = "slow"]
fn the_remedy_for_harm_that_a_fix_brings_becomes_a_part_of_that_fix() {
    let assessment = assess_scripted("default.replication.factor=2", |plan| match has(plan, "topic-replication") {
        true => answer_if(is(plan, Failure::SecondFailure) && !has(plan, "min-isr"), Answer::Lost),
        false => answer_if(is(plan, Failure::Crash), Answer::Stops),
    });
    assert_eq!(ids(&assessment.findings), ["topic-replication/any-topic"]);
    let changes = &assessment.findings[0].fix.as_ref().unwrap().changes;
    assert_eq!(changes.last().unwrap().summary, "min.insync.replicas=2 on all brokers");
}

#[test]
fn min_isr_is_not_raised_without_a_third_replica() {
    let assessment = assess_scripted("default.replication.factor=2", |plan| {
        answer_if(is(plan, Failure::SecondFailure) && !has(plan, "min-isr"), Answer::Lost)
    });
    let fix = finding(&assessment, "min-isr").fix.as_ref().unwrap();
    assert_eq!(fix.together_with, ["topic-replication/any-topic"]);
    assert!(matches!(fix.rollout, Rollout::Procedure { .. }), "the running cluster still has two replicas");
}

#[test]
fn a_line_without_effect_is_a_finding_whose_id_has_no_line_number() {
    let assessment = assess_scripted(&format!("{SAFE}\nunclean.leader.election.enabled=true"), |_| Answer::Fine);
    assert_eq!(ids(&assessment.findings), ["no-effect/unclean.leader.election.enabled"]);
    assert_eq!(assessment.findings[0].severity, Severity::NoEffect);
}

#[test]
fn one_row_of_a_large_table_proves_a_fix_for_all_rows_with_its_cause() {
    let topic = |name: &str, config: &str| {
        format!("Topic: {name}\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: {config}\n")
    };
    let topics =
        topic("a", "min.insync.replicas=1") + &topic("b", "min.insync.replicas=2") + &topic("c", "retention.ms=1000");
    let mut runner = ScriptedRunner::new(|plan: &Plan| {
        answer_if(is(plan, Failure::PowerLossOfAll) && !has(plan, "flush"), Answer::Lost)
    });
    let assessment = assess_with(&[("topics.txt", &topics)], &[], &mut runner);
    let evidence = &assessment.limits[0].evidence;
    assert_eq!((evidence.len(), evidence.iter().filter(|it| it.after.is_some()).count()), (6, 1));
}

#[test]
#[ignore = "slow"]
fn a_stopped_row_explains_an_outage_of_the_cluster_but_not_an_unrelated_violation() {
    let error = |oracle: &str, answer| {
        let mut runner = ScriptedRunner::new(|_| answer);
        runner.violations.push(outcome::ViolationRecord { oracle: oracle.into(), ..Default::default() });
        let deployment = read_files(&[("server.properties", &format!("{NODES}\n{SAFE}\n"))], &[]);
        odradek_assess::assess(&deployment, &mut runner).err().map(|error| error.to_string())
    };
    assert_eq!(error("liveness", Answer::Stops), None);
    assert!(error("liveness", Answer::Fine).unwrap().contains("a violation has no known effect"));
    assert!(error("quorum", Answer::Stops).unwrap().contains("a violation has no known effect"));
}

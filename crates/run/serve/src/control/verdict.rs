//! Judges a served cluster by the events of its nodes.

use judge::{ClusterJudge, Finding};
use plan::System;
use state::ClusterState;
use trace::{Event, EventRange};

use super::ClusterRules;
use super::api::{Unchecked, Verdict, Violation};
use super::losses::{Allow, LossCheck, Losses, ORACLE};
use crate::Node;

/// The options of a cluster's verdicts.
#[derive(Clone, Debug, Default)]
pub struct VerdictOptions {
    /// The losses that every verdict permits.
    pub allow: Allow,
    /// Whether other processes run some of the cluster's nodes.
    pub has_other_nodes: bool,
}

/// The oracles, the check for lost records, and their findings.
pub(super) struct ClusterChecks {
    system: System,
    options: VerdictOptions,
    judge: Box<dyn ClusterJudge>,
    findings: Vec<Finding>,
    loss_check: Box<dyn LossCheck>,
    losses: Losses,
}

impl ClusterChecks {
    pub fn new(system: System, rules: &dyn ClusterRules, nodes: &[Node], options: VerdictOptions) -> ClusterChecks {
        ClusterChecks {
            system,
            options,
            judge: rules.new_judge(nodes),
            findings: Vec::new(),
            loss_check: rules.new_loss_check(),
            losses: Losses::default(),
        }
    }

    /// Checks an event, which `cluster` reflects already.
    pub fn observe(&mut self, event: &Event, cluster: &ClusterState) {
        self.judge.observe_range(EventRange::of(event), &mut self.findings);
        self.loss_check.observe(event, cluster, &mut self.losses);
    }

    /// The verdict on the events so far.
    pub fn verdict(&self, cluster: &ClusterState) -> Verdict {
        self.verdict_with(cluster, &self.options.allow)
    }

    /// The verdict that also permits the losses with these signatures.
    pub fn verdict_allowing(&self, cluster: &ClusterState, signatures: &[String]) -> Result<Verdict, String> {
        Ok(self.verdict_with(cluster, &self.options.allow.clone().with(self.system, signatures)?))
    }

    fn verdict_with(&self, cluster: &ClusterState, allow: &Allow) -> Verdict {
        let violation = |finding: &Finding| Violation {
            oracle: finding.oracle.into(),
            signature: finding.signature.clone(),
            summary: finding.summary.clone(),
            at: finding.at as f64 / 1e9,
        };
        let mut verdict = Verdict {
            facts: self.judge.report().iter().map(|report| report.facts).sum(),
            violations: self.findings.iter().map(violation).collect(),
            unchecked: self.unchecked(cluster).into_iter().filter(|it| !allow.covers(&it.signature)).collect(),
            ..Verdict::default()
        };
        self.losses.report(self.system, allow, &mut verdict);
        verdict.violations.sort_by(|first, second| first.at.total_cmp(&second.at));
        verdict.incomplete = verdict.violations.is_empty() && !verdict.unchecked.is_empty();
        verdict.verdict = match verdict.facts {
            _ if verdict.incomplete || !verdict.violations.is_empty() => "fail".into(),
            0 => "nothing".into(),
            _ => "pass".into(),
        };
        verdict
    }

    fn unchecked(&self, cluster: &ClusterState) -> Vec<Unchecked> {
        if self.options.has_other_nodes && self.losses.checks > 0 {
            let summary = "a loss shows only in the events of all brokers, and --node runs one".into();
            return vec![Unchecked { signature: ORACLE.into(), summary }];
        }
        self.loss_check.unreadable(cluster)
    }
}

//! The judge and the tally of a run that has only programs and stubs. They check and count nothing.

use judge::{ClusterJudge, ClusterTally, Context, EndOfRun, FateRow, Finding, OracleStats, Summary};
use sorted::Set;
use trace::{Event, Name, Partition};

pub(crate) struct NoCluster(pub Context);

impl NoCluster {
    /// Whether the run has programs, and no oracle, topic or client. In a run with a cluster, a program is also a client.
    pub fn fits(context: &Context, enabled: &[&str]) -> bool {
        !context.programs.is_empty() && enabled.is_empty() && context.topics.is_empty() && context.clients.is_empty()
    }
}

impl ClusterJudge for NoCluster {
    fn context(&self) -> &Context {
        &self.0
    }

    fn withdraw_allowance(&mut self, _slug: &'static str) {}

    fn finish(&mut self, _end: &EndOfRun, _findings: &mut Vec<Finding>) {}

    fn take_tally(&mut self) -> Box<dyn ClusterTally> {
        Box::new(NoRecords)
    }

    fn fates(&self) -> &[FateRow] {
        &[]
    }

    fn stats(&self) -> Vec<&OracleStats> {
        Vec::new()
    }
}

struct NoRecords;

impl ClusterTally for NoRecords {
    fn observe(&mut self, _event: &Event) {}

    fn finish(&mut self, _end: &EndOfRun) {}

    fn first_sent_at(&self) -> Option<u64> {
        None
    }

    fn written_partitions(&self) -> Set<Partition> {
        Set::new()
    }

    fn longest_delivery(&self, _topic: Name, _is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        0
    }

    fn summary(&self) -> Summary {
        Summary::default()
    }

    fn pending_wait(&self, _producer: Name, _topic: Name) -> u64 {
        0
    }

    fn longest_wait(&self, _row: &FateRow, _is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        0
    }

    fn describe_retry_order(&self) -> Vec<(Name, String)> {
        Vec::new()
    }
}

#[cfg(test)]
mod tests {
    use judge::ClientSpec;
    use trace::{EventId, EventKind};

    use super::*;
    use crate::{Finding, Judge};

    /// Judges a run in which a program starts.
    fn judge(context: Context) -> (Judge, Vec<Finding>) {
        let (node, mut findings) = (Name::new("shop-0"), Vec::new());
        let mut judge = Judge::new::<&str>(Context { programs: [node].into(), ..context }, &[]);
        let kind = EventKind::NodeStarted { incarnation: 0 };
        judge.observe(&Event { id: EventId(1), at: 0, node, cause: EventId::ROOT, kind }, &mut findings);
        judge.finish(&EndOfRun::default(), &mut findings);
        (judge, findings)
    }

    #[test]
    fn a_run_without_a_cluster_has_no_findings_reports_or_rows() {
        let (mut judge, findings) = judge(Context::default());
        assert_eq!((findings, judge.report(), judge.not_applicable()), (vec![], vec![], vec![]));
        assert!(judge.fates().is_empty() && judge.exemptions().next().is_none());
        assert_eq!(judge.take_tally().summary(), Summary::default());
    }

    #[test]
    fn a_program_that_is_a_client_is_counted_even_without_oracles() {
        let clients = [(Name::new("shop-0"), ClientSpec::default())].into();
        let (mut judge, _) = judge(Context { clients, ..Context::default() });
        assert_eq!(judge.take_tally().summary().programs.len(), 1);
    }
}

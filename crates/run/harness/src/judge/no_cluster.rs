//! The judge and the tally of a run that has only programs and stubs. They check and count nothing.

use judge::{ClusterJudge, ClusterTally, Context, EndOfRun, FateRow, Finding, OracleStats, Summary};
use sorted::Set;
use trace::{Event, EventRange, Name, Partition};

pub(crate) struct NoCluster(pub Context);

impl ClusterJudge for NoCluster {
    fn context(&self) -> &Context {
        &self.0
    }

    fn withdraw_allowance(&mut self, _slug: &'static str) {}

    fn observe_range(&mut self, _range: EventRange<'_>, _findings: &mut Vec<Finding>) {}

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

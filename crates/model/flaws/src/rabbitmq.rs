//! Flaws of RabbitMQ. The references are issues and pull requests of `rabbitmq/rabbitmq-server`.

declare_flaws! {
    (101, "publish-not-resent", "rabbitmq-server#14589", "After a partition that outlasts the net tick, a channel does not resend its unconfirmed messages to a quorum queue, and later ones wait behind the gap.", "liveness") => PublishNotResent,
    (102, "exclusive-queue-deleted-in-partition", "rabbitmq-server#12597", "The majority deletes the exclusive queues of a node that is cut off. Their consumers stay connected and get nothing.", "liveness") => ExclusiveQueueDeletedInPartition,
    (103, "no-reconnect-after-partition", "rabbitmq-server#12934", "A node that led a Raft group when it was cut off does not reconnect to the others after the partition heals.", "liveness") => NoReconnectAfterPartition,
    (104, "cleanup-deletes-new-queue", "rabbitmq-server#6271", "The cleanup of a dead node's transient queues deletes by name, and so hits a queue that a client has declared again on another node.", "liveness") => CleanupDeletesNewQueue,
    (105, "recovered-journal-not-written", "rabbitmq-server#5433", "A classic queue that recovered messages from its journal after a crash loses them at the next clean restart.", "lost-write") => RecoveredJournalNotWritten,
    (106, "flow-control-not-released", "rabbitmq-server#1883", "A channel whose first commands never reach an unavailable quorum queue does not resend them, and stays in flow control after the queue is back.", "liveness") => FlowControlNotReleased,
    (107, "raft-log-divergence", "rabbitmq-server#13326", "A follower applies its own uncommitted entries where a new leader has committed different ones.", "raft") => RaftLogDivergence,
}

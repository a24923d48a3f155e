//! Groups the signatures of Kafka's oracles by the effects that a cause can have.

/// A group of signatures. No cause covers a signature outside these groups, such as `liveness/poison-record`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    /// A producer's records or transactions do not complete.
    Writes,
    /// A reader does not get its partitions or records.
    Reads,
    /// A partition has no working leader, or a broker cannot become one.
    Leadership,
    /// A follower does not replicate.
    Replication,
    /// A broker exits by itself.
    Exit,
    /// A member of the ISR lacks committed records.
    IsrContents,
    /// A replica's log or role contradicts its own past or another replica.
    Logs,
    /// An acknowledged or committed record is lost.
    Loss,
    /// Clients see two different logs of one partition.
    History,
    /// A record is missed or repeated, or is not where its acknowledgement or its order says.
    Placement,
}

impl Effect {
    /// Every effect.
    pub const ALL: &[Effect] = &[
        Effect::Writes,
        Effect::Reads,
        Effect::Leadership,
        Effect::Replication,
        Effect::Exit,
        Effect::IsrContents,
        Effect::Logs,
        Effect::Loss,
        Effect::History,
        Effect::Placement,
    ];

    /// The name in the manual and in `odradek explain`.
    pub const fn name(self) -> &'static str {
        match self {
            Effect::Writes => "writes",
            Effect::Reads => "reads",
            Effect::Leadership => "leadership",
            Effect::Replication => "replication",
            Effect::Exit => "exit",
            Effect::IsrContents => "ISR contents",
            Effect::Logs => "logs",
            Effect::Loss => "loss",
            Effect::History => "history",
            Effect::Placement => "placement",
        }
    }

    /// The beginnings of the effect's signatures.
    #[rustfmt::skip] // several signatures per line
    pub const fn signatures(self) -> &'static [&'static str] {
        match self {
            Effect::Writes => &[
                "liveness/stands-still", "liveness/unresolved-sends", "liveness/outage/blocked",
                "liveness/recovery/transaction-not-aborted", "liveness/recovery/transaction-not-completed",
            ],
            Effect::Reads => &[
                "liveness/lag", "liveness/unreadable", "liveness/reconciliation-stuck",
                "liveness/recovery/stalled-reads", "unseen/acked",
            ],
            Effect::Leadership => &[
                "liveness/leaderless", "liveness/leader-unaware", "liveness/relapsed/leaderless",
                "liveness/relapsed/leader-unaware", "liveness/outage/leaderless", "liveness/outage/fenced",
                "liveness/recovery/no-leader", "liveness/recovery/leader-unaware",
            ],
            Effect::Replication => &[
                "liveness/isr-incomplete", "liveness/relapsed/isr-incomplete", "liveness/recovery/follower-unaware",
                "liveness/recovery/follower-left-out", "liveness/recovery/stalled-replication",
                "liveness/recovery/unfinished-reassignment",
            ],
            Effect::Exit => &[
                "liveness/halted",
            ],
            Effect::IsrContents => &[
                "high-watermark/leader/isr-behind", "isr-safety/member-lacks-committed",
            ],
            Effect::Logs => &[
                "log-matching", "log-shape", "one-leader-per-epoch", "high-watermark", "isr-safety", "recovery",
                "retention", "visibility", "list-offsets", "idempotence",
            ],
            Effect::Loss => &[
                "lost-write", "committed-durability",
            ],
            Effect::History => &[
                "duplicate", "out-of-order", "inconsistent-offsets", "nonmonotonic-poll", "poll-skip",
                "client-contract", "unseen/acked", "unprocessed/committed", "never-read/offset-reset",
            ],
            Effect::Placement => &[
                "unseen/acked", "duplicate/polled", "idempotence/acked-elsewhere", "out-of-order/stored",
            ],
        }
    }
}

//! Follows the isolation level of each transaction of one connection.

use crate::protocols::sql::Statement;

/// The setting with the level at which transactions begin.
const DEFAULT: &str = "default_transaction_isolation";

/// An isolation level. PostgreSQL treats READ UNCOMMITTED as READ COMMITTED.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Level {
    #[default]
    ReadCommitted,
    RepeatableRead,
    Serializable,
}

impl Level {
    /// The first level that a text names.
    pub fn named_in(text: &str) -> Option<Level> {
        text.to_ascii_lowercase().split(|it: char| !it.is_ascii_alphabetic()).find_map(|word| match word {
            "committed" | "uncommitted" => Some(Level::ReadCommitted),
            "repeatable" => Some(Level::RepeatableRead),
            "serializable" => Some(Level::Serializable),
            _ => None,
        })
    }

    /// The level that a statement names in its words, or else in its string.
    fn of(statement: &Statement) -> Option<Level> {
        let text = String::from_utf8_lossy(statement.text());
        Level::named_in(&statement.first_words().join(" ")).or_else(|| Level::named_in(text.rsplit('\'').nth(1)?))
    }
}

#[derive(Default)]
pub struct Isolation {
    /// The default to which RESET returns.
    initial: Level,
    /// The default of the session.
    session: Level,
    transaction: Option<Transaction>,
}

struct Transaction {
    level: Level,
    /// The session's default, to which a rollback returns.
    session_before: Level,
}

impl Isolation {
    pub fn new(level: Level) -> Isolation {
        Isolation { initial: level, session: level, transaction: None }
    }

    /// The level at which the next statement runs.
    pub fn level(&self) -> Level {
        self.transaction.as_ref().map_or(self.session, |transaction| transaction.level)
    }

    /// Reads the parameters of a StartupMessage. The setting may be one of them, or a part of `options`.
    pub fn on_startup(&mut self, parameters: &[u8]) {
        let text = String::from_utf8_lossy(parameters).to_ascii_lowercase().replace('-', "_");
        if let Some(level) = text.rsplit_once(DEFAULT).and_then(|(_, value)| Level::named_in(value)) {
            *self = Isolation::new(level);
        }
    }

    pub fn on_statement(&mut self, statement: &Statement) {
        let words = statement.first_words();
        match words[..] {
            ["begin" | "start", ..]
            | ["set", "transaction" | "transaction_isolation", ..]
            | ["set", "local" | "session", "transaction" | "transaction_isolation", ..] => {
                let level = Level::of(statement).unwrap_or(self.level());
                self.transaction.get_or_insert(Transaction { level, session_before: self.session }).level = level;
            }
            ["set", "session", "characteristics", ..] => self.session = Level::of(statement).unwrap_or(self.session),
            ["set", DEFAULT, ..] | ["set", "session", DEFAULT, ..] => {
                self.session = Level::of(statement).unwrap_or(self.initial);
            }
            ["reset", "all" | DEFAULT] | ["discard", "all"] => self.session = self.initial,
            // A rollback to a savepoint ends nothing.
            ["rollback", ..] if words.contains(&"to") => {}
            [verb @ ("commit" | "end" | "rollback" | "abort"), ..] => {
                let Some(Transaction { level, session_before }) = self.transaction.take() else { return };
                if matches!(verb, "rollback" | "abort") {
                    self.session = session_before;
                }
                if words.ends_with(&["and", "chain"]) {
                    self.transaction = Some(Transaction { level, session_before: self.session });
                }
            }
            _ => {}
        }
    }

    /// Notes the server's report that no transaction is open.
    pub fn on_idle(&mut self) {
        self.transaction = None;
    }
}

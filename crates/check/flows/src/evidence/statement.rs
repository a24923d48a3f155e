//! Recognises the steps that read or change a table.

use steps::StepName;
use steps::labels::is_among;

/// The commands of SQL and MongoDB whose object is a table.
const ON_TABLES: &str = "select insert update delete replace merge find";
/// The commands of SQL, MongoDB and Redis that change or remove rows.
const CHANGES: &str = "update delete del lrem ltrim lpop rpop hdel srem zrem xdel";

/// A request to a database.
#[derive(PartialEq, Eq, Debug)]
pub struct Statement {
    /// Whether the statement changes or removes existing rows.
    pub changes_rows: bool,
    /// The first table, in lower case.
    pub table: String,
}

impl Statement {
    /// The statement of a step such as `UPDATE outbox to db`.
    pub fn of(step: &StepName) -> Option<Statement> {
        if step.is_response() || step.destination().is_none() {
            return None;
        }
        let object = step.object()?;
        let verb = step.verb().to_ascii_lowercase();
        // A key of Redis counts as a table only if it is an outbox. A path of HTTP never does.
        let is_table = is_among(&verb, ON_TABLES) || names_outbox(object);
        if !is_table || object.starts_with('/') {
            return None;
        }
        Some(Statement { changes_rows: is_among(&verb, CHANGES), table: object.to_lowercase() })
    }

    /// Whether the step is a statement on this table, which is in lower case.
    pub fn is_on_table(step: &StepName, table: &str) -> bool {
        Statement::of(step).is_some_and(|statement| statement.table == table)
    }
}

/// Whether the name of a table, a key or a path is that of an outbox.
pub fn names_outbox(name: &str) -> bool {
    name.to_lowercase().contains("outbox")
}

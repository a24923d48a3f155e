//! Labels SQL statements by their first words, for PostgreSQL, MySQL and ClickHouse.

use std::ops::Range;
use std::rc::Rc;

use super::is_among;
use super::requests::Requests;
use crate::labels::{MAX_CONTENT_BYTES, stable_name};
use crate::{Role, Step, StepName};

/// The number of a statement's tokens that decide its label.
const MAX_TOKENS: usize = 2000;
/// The number of words that include all options of a transaction.
const FIRST_WORDS: usize = 14;
const ROUTINE: &str = "set show reset discard deallocate prepare use savepoint release listen unlisten close describe desc exists \
     explain identify_system read_replication_slot timeline_history";
/// The commands of PostgreSQL's replication protocol that subscribe.
const CONTROLS: &str = "start_replication create_replication_slot drop_replication_slot";
const READS: &str = "fetch declare move lock unlock values table";
const WRITES: &str = "insert update delete merge replace";
/// The words between a verb and its table.
const MODIFIERS: &str = "into from only table ignore low_priority high_priority delayed quick lateral";
/// The beginnings of the names of catalogues, and of the functions with which drivers inspect a session.
const CATALOGUES: [&str; 6] = ["pg_", "information_schema.", "performance_schema.", "mysql.", "system.", "@"];
const ROUTINE_FUNCTIONS: &str = "version now database schema user set_config last_insert_id lastval cast convert_tz";
const WRITE_FUNCTIONS: &str = "pg_notify pg_logical_emit_message";
/// The beginnings of the names of the built-in functions that return rows.
const TABLE_FUNCTIONS: [&str; 6] = ["unnest", "generate_s", "json", "regexp_", "string_to_", "current_"];
const READ_FUNCTIONS: &str = "nextval currval get_lock release_lock";

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    Postgres,
    MySql,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Meaning {
    Routine,
    Begin,
    Commit,
    Rollback,
    Request(StepName, Role),
    /// A query whose function may write.
    Function(StepName),
}

/// One statement. A clone is cheap, since a prepared statement is labelled once and executed often.
#[derive(Clone)]
pub struct Statement(Rc<Labelled>);

struct Labelled {
    meaning: Meaning,
    text: Vec<u8>,
    range: Range<usize>,
    first_words: Vec<String>,
    locks_rows: bool,
    changes_existing_rows: bool,
}

impl Statement {
    fn new(tokens: &[Token], all: &[u8], range: Range<usize>) -> Statement {
        let has_pair =
            |first: &str, second: &str| tokens.windows(2).any(|it| it[0].0 == first && is_among(&it[1].0, second));
        // A statement that skips locked rows, or does not wait for them, is no part of a deadlock.
        let waits = !has_pair("skip", "locked") && tokens.iter().all(|(word, _)| word != "nowait");
        let locks_rows = has_pair("for", "update share no key") && waits;
        let meaning = meaning(tokens);
        let is_change = matches!(&meaning, Meaning::Request(name, _) if is_among(name.verb(), "UPDATE DELETE MERGE"));
        let changes_existing_rows = is_change || has_pair("on", "conflict");
        let text = all[range.start..range.end.min(range.start + MAX_CONTENT_BYTES)].to_vec();
        let first_words = tokens.iter().take(FIRST_WORDS).map(|(word, _)| word.clone()).collect();
        Statement(Rc::new(Labelled { meaning, text, range, first_words, locks_rows, changes_existing_rows }))
    }

    /// Whether the statement may wait for the locks of rows that it reads, as `SELECT ... FOR UPDATE` does.
    pub fn locks_rows(&self) -> bool {
        self.0.locks_rows
    }

    /// Whether the statement writes to rows that another transaction may have written.
    pub fn changes_existing_rows(&self) -> bool {
        self.0.changes_existing_rows
    }

    /// The beginning of the statement, with its comments and strings.
    pub fn text(&self) -> &[u8] {
        &self.0.text
    }

    /// The position of the statement in the text that was split, without its semicolon.
    pub fn range(&self) -> Range<usize> {
        self.0.range.clone()
    }

    /// The first words in lower case, without comments and strings.
    pub fn first_words(&self) -> Vec<&str> {
        self.0.first_words.iter().map(String::as_str).collect()
    }

    /// The step of one execution.
    pub fn step(&self, requests: &mut Requests, parameters: &[u8]) -> Option<Step> {
        let Labelled { meaning, text, .. } = &*self.0;
        match meaning {
            Meaning::Routine => None,
            Meaning::Begin => {
                requests.is_in_transaction = true;
                None
            }
            Meaning::Commit => requests.end_transaction(&StepName::new("COMMIT"), Role::Commit),
            Meaning::Rollback => requests.end_transaction(&StepName::new("ROLLBACK"), Role::Rollback),
            Meaning::Function(label) => Some(requests.possible_write(label, &[parameters, text])),
            // The parameters come first, since a long content is cut.
            Meaning::Request(label, role) => Some(requests.step(label, *role, &[parameters, text])),
        }
    }
}

/// A word in lower case and without quotes, or `(`, with the number of parentheses around it.
type Token = (String, usize);

/// Splits a text into its statements, without the empty ones.
pub fn statements(text: &[u8], dialect: Dialect) -> Vec<Statement> {
    let (mut statements, mut tokens) = (Vec::new(), Vec::<Token>::new());
    let (mut start, mut at, mut depth) = (0, 0, 0_usize);
    while at <= text.len() {
        let rest = &text[at..];
        let skipped = skipped_length(rest, dialect);
        let word = if skipped.is_some() { 0 } else { name_length(rest) };
        match rest.first() {
            None | Some(b';') => {
                if !tokens.is_empty() {
                    statements.push(Statement::new(&tokens, text, start..at));
                }
                (start, depth, tokens) = (at + 1, 0, Vec::new());
            }
            _ if tokens.len() >= MAX_TOKENS => {}
            Some(b'(') => {
                tokens.push(("(".into(), depth));
                depth += 1;
            }
            Some(b')') => depth = depth.saturating_sub(1),
            _ if word > 0 => {
                tokens.push((String::from_utf8_lossy(&rest[..word]).replace(['"', '`'], "").to_lowercase(), depth));
            }
            _ => {}
        }
        at += skipped.unwrap_or(word).max(1);
    }
    statements
}

/// The length of the comment or the string at the start of `text`.
fn skipped_length(text: &[u8], dialect: Dialect) -> Option<usize> {
    let through = |from: usize, end: &[u8]| {
        text[from..].windows(end.len()).position(|it| it == end).map_or(text.len(), |at| from + at + end.len())
    };
    let escaped = |mut at: usize, quote: u8| {
        while text.get(at).is_some_and(|byte| *byte != quote) {
            at += if text[at] == b'\\' { 2 } else { 1 };
        }
        text.len().min(at + 1)
    };
    Some(match (text, dialect) {
        ([b'-', b'-', ..], _) | ([b'#', ..], Dialect::MySql) => through(1, b"\n"),
        ([b'/', b'*', ..], _) => through(2, b"*/"),
        ([quote @ (b'\'' | b'"'), ..], Dialect::MySql) => escaped(1, *quote),
        ([b'e' | b'E', b'\'', ..], Dialect::Postgres) => escaped(2, b'\''),
        ([b'\'', ..], Dialect::Postgres) => through(1, b"'"),
        ([b'$', rest @ ..], Dialect::Postgres) => {
            let tag = rest.iter().position(|byte| !byte.is_ascii_alphabetic() && *byte != b'_')?;
            (rest[tag] == b'$').then(|| through(tag + 2, &text[..tag + 2]))?
        }
        _ => return None,
    })
}

/// The length of the word or the qualified name at the start of `text`.
fn name_length(text: &[u8]) -> usize {
    let mut quote = None;
    let is_part = |byte: &&u8| {
        match (quote, **byte) {
            (None, b'"' | b'`') => quote = Some(**byte),
            (None, byte) => return byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'.' | b'@' | 0x80..),
            (Some(open), byte) => quote = quote.filter(|_| byte != open),
        }
        true
    };
    text.iter().take_while(is_part).count()
}

fn meaning(tokens: &[Token]) -> Meaning {
    let word = |index: usize| tokens.get(index).map_or("", |token| token.0.as_str());
    let first = (0..tokens.len()).find(|index| word(*index) != "(").unwrap_or(0);
    let is_write = |at: &usize| {
        // `FOR UPDATE` and `FOR NO KEY UPDATE` only lock, and `replace(` is a function.
        is_among(word(*at), WRITES) && !is_among(word(at - 1), "for key") && word(at + 1) != "("
    };
    let verb = if word(first) == "with" { (first + 1..tokens.len()).find(is_write).unwrap_or(first) } else { first };
    let name_after = |at: usize| (at + 1..tokens.len()).map(word).find(|it| !is_among(it, MODIFIERS)).unwrap_or("");
    let label = |verb: &str, name: &str| {
        let name = name.rsplit('.').next().filter(|name| *name != "(").unwrap_or_default();
        let verb = stable_name(&verb.to_uppercase());
        match stable_name(name).trim_end() {
            "" => StepName::new(verb.trim_end()),
            table => StepName::new(&verb).with_object(table),
        }
    };
    match word(verb) {
        "begin" | "start" => Meaning::Begin,
        "commit" | "end" => Meaning::Commit,
        "rollback" if word(verb + 1) == "to" || word(verb + 2) == "to" => Meaning::Routine,
        "rollback" | "abort" => Meaning::Rollback,
        "select" | "with" => {
            let froms = (verb..tokens.len()).filter(|at| word(*at) == "from" && name_after(*at) != "(");
            // The outermost `FROM` of a `WITH` usually names one of its own queries.
            let from = froms.min_by_key(|at| if word(verb) == "with" { 0 } else { tokens[*at].1 });
            let function = (word(verb + 2) == "(").then(|| word(verb + 1));
            let name = from.map(name_after).or(function).unwrap_or("dual");
            let bare = name.strip_prefix("pg_catalog.").unwrap_or(name);
            let is_from_function =
                from.is_some_and(|at| word(at + 2) == "(" && word(at + 1) == name && tokens[at].1 == 0);
            let is_built_in = CATALOGUES.iter().chain(&TABLE_FUNCTIONS).any(|it| name.starts_with(it));
            if is_among(bare, WRITE_FUNCTIONS) || is_from_function && !is_built_in {
                return Meaning::Function(label("select", name));
            }
            let is_lock = name.contains("advisory") || is_among(name, READ_FUNCTIONS);
            let is_routine_function =
                from.is_none() && (is_among(name, ROUTINE_FUNCTIONS) || name.starts_with("current_"));
            if !is_lock && (is_routine_function || name == "dual" || CATALOGUES.iter().any(|it| name.starts_with(it))) {
                return Meaning::Routine;
            }
            // A function of the user's may write.
            Meaning::Request(label("select", name), if from.is_some() || is_lock { Role::Read } else { Role::Write })
        }
        it if is_among(it, ROUTINE) => Meaning::Routine,
        it if is_among(it, CONTROLS) => Meaning::Request(label(it, ""), Role::Control),
        it if is_among(it, READS) => Meaning::Request(label(it, ""), Role::Read),
        it if is_among(it, WRITES) || is_among(it, "copy call truncate") => {
            Meaning::Request(label(it, name_after(verb)), Role::Write)
        }
        it => Meaning::Request(label(it, ""), Role::Write),
    }
}

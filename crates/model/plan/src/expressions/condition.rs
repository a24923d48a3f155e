//! Parses and evaluates conditions on the cluster's true state: comparisons joined by `and`, `or`, `not` and
//! parentheses.

use std::fmt;

use super::call::{Call, MAX_DEPTH, is_name_char, unquoted_words};
use super::comparison::{Comparison, Metrics};
use super::vocabulary::Vocabulary;
use crate::Problem;

/// A boolean expression such as `isr(orders/1) == 1 and not done(cut)`.
///
/// `not` has the highest precedence, then `and`, then `or`.
#[derive(Clone, Debug, PartialEq)]
pub enum Condition {
    /// One comparison.
    Compare(Comparison),
    /// The negation: `not`.
    Not(Box<Condition>),
    /// A conjunction: `and`.
    All(Vec<Condition>),
    /// A disjunction: `or`.
    Any(Vec<Condition>),
}

/// Recognises an operator of another language, such as `&&`, and returns it with the keyword to use instead.
fn foreign_operator(word: &str) -> Option<(&str, &'static str)> {
    match word {
        "&&" | "AND" => Some((word, "and")),
        "||" | "OR" => Some((word, "or")),
        "NOT" => Some((word, "not")),
        _ if word.starts_with('!') && !word.starts_with("!=") => Some(("!", "not")),
        _ => None,
    }
}

impl Condition {
    /// Parses a condition with the functions and marks of `vocabulary`.
    pub(crate) fn parse_in(vocabulary: &dyn Vocabulary, text: &str) -> Result<Self, Problem> {
        if let Some((word, keyword)) = unquoted_words(text).find_map(foreign_operator) {
            return Err(Problem::with_help(
                format!("unexpected `{word}` in a condition"),
                format!("write `{keyword}`"),
            ));
        }
        let mut rest = text;
        let condition = parse_disjunction(vocabulary, text, &mut rest, 0)?;
        match rest.trim() {
            "" => Ok(condition),
            left => Err(Problem::new(format!("unexpected `{left}` in `{text}`"))),
        }
    }

    /// Evaluates the condition. Returns `None` while the result depends on an unknown value.
    pub fn holds(&self, metrics: &dyn Metrics) -> Option<bool> {
        self.evaluate(&|comparison| comparison.holds(metrics))
    }

    /// The condition's result in three-valued logic, given that of each comparison.
    pub(crate) fn evaluate(&self, result: &ComparisonEvaluator<'_>) -> Option<bool> {
        match self {
            Condition::Compare(comparison) => result(comparison),
            Condition::Not(inner) => inner.evaluate(result).map(|holds| !holds),
            Condition::All(parts) => evaluate_junction(parts, result, false),
            Condition::Any(parts) => evaluate_junction(parts, result, true),
        }
    }

    /// The condition as `never` reads it: `T/*` means any partition of the topic, so one partition is enough to make it true.
    /// That holds under `not` as well: `not isr(T/*) == 3` is true when one partition has another ISR size.
    pub fn for_any_partition(&self) -> Condition {
        self.quantified(true)
    }

    /// Turns "every partition" into "any partition" if `any`; each `not` reverses that.
    fn quantified(&self, any: bool) -> Condition {
        let quantify_all = |parts: &[Condition]| parts.iter().map(|part| part.quantified(any)).collect();
        match self {
            Condition::Compare(comparison) => match comparison.for_no_partition().filter(|_| any) {
                Some(none) => Condition::Not(Box::new(Condition::Compare(none))),
                None => self.clone(),
            },
            Condition::Not(inner) => Condition::Not(Box::new(inner.quantified(!any))),
            Condition::All(parts) => Condition::All(quantify_all(parts)),
            Condition::Any(parts) => Condition::Any(quantify_all(parts)),
        }
    }

    /// All comparisons, in source order.
    pub fn comparisons(&self) -> Vec<&Comparison> {
        match self {
            Condition::Compare(comparison) => vec![comparison],
            Condition::Not(inner) => inner.comparisons(),
            Condition::All(parts) | Condition::Any(parts) => parts.iter().flat_map(Condition::comparisons).collect(),
        }
    }

    /// Each comparison with its current result, to report which part decided the condition.
    pub fn truths(&self, metrics: &dyn Metrics) -> Vec<(&Comparison, Option<bool>)> {
        self.comparisons().into_iter().map(|comparison| (comparison, comparison.holds(metrics))).collect()
    }
}

type ComparisonEvaluator<'a> = dyn Fn(&Comparison) -> Option<bool> + 'a;

/// Returns `decisive` if any part has that result. Otherwise the result is unknown if any part is.
fn evaluate_junction(parts: &[Condition], result: &ComparisonEvaluator<'_>, decisive: bool) -> Option<bool> {
    let mut combined = Some(!decisive);
    for part in parts {
        match part.evaluate(result) {
            Some(holds) if holds == decisive => return Some(decisive),
            Some(_) => {}
            None => combined = None,
        }
    }
    combined
}

fn parse_disjunction(
    vocabulary: &dyn Vocabulary,
    text: &str,
    rest: &mut &str,
    depth: usize,
) -> Result<Condition, Problem> {
    parse_separated(vocabulary, text, rest, "or", depth, &parse_conjunction)
        .map(|parts| join_unless_single(parts, Condition::Any))
}

fn parse_conjunction(
    vocabulary: &dyn Vocabulary,
    text: &str,
    rest: &mut &str,
    depth: usize,
) -> Result<Condition, Problem> {
    parse_separated(vocabulary, text, rest, "and", depth, &parse_operand)
        .map(|parts| join_unless_single(parts, Condition::All))
}

fn join_unless_single(mut parts: Vec<Condition>, join: fn(Vec<Condition>) -> Condition) -> Condition {
    if parts.len() == 1 { parts.remove(0) } else { join(parts) }
}

type OperandParser = dyn Fn(&dyn Vocabulary, &str, &mut &str, usize) -> Result<Condition, Problem>;

fn parse_separated(
    vocabulary: &dyn Vocabulary,
    text: &str,
    rest: &mut &str,
    keyword: &str,
    depth: usize,
    parse_part: &OperandParser,
) -> Result<Vec<Condition>, Problem> {
    let mut parts = vec![parse_part(vocabulary, text, rest, depth)?];
    while consume_keyword(rest, keyword) {
        parts.push(parse_part(vocabulary, text, rest, depth)?);
    }
    Ok(parts)
}

fn parse_operand(vocabulary: &dyn Vocabulary, text: &str, rest: &mut &str, depth: usize) -> Result<Condition, Problem> {
    if depth > MAX_DEPTH {
        return Err(Problem::new(format!("`{text}` is nested too deeply")));
    }
    if consume_keyword(rest, "not") {
        return parse_operand(vocabulary, text, rest, depth + 1).map(|inner| Condition::Not(Box::new(inner)));
    }
    if let Some(inside) = rest.trim_start().strip_prefix('(') {
        *rest = inside;
        let inner = parse_disjunction(vocabulary, text, rest, depth + 1)?;
        *rest =
            rest.trim_start().strip_prefix(')').ok_or_else(|| Problem::new(format!("a `)` is missing in `{text}`")))?;
        return Ok(inner);
    }
    let from = *rest;
    let (call, after) = Call::parse_prefix(from)?;
    let end = after
        .char_indices()
        .find(|(at, c)| *c == ')' || is_connective_at(after, *at))
        .map_or(after.len(), |(at, _)| at);
    *rest = &after[end..];
    Comparison::parse(vocabulary, &call, &after[..end], &from[..from.len() - rest.len()]).map(Condition::Compare)
}

/// Whether the keyword `and` or `or` starts at byte `at`.
fn is_connective_at(text: &str, at: usize) -> bool {
    !text[..at].ends_with(is_name_char) && ["and", "or"].iter().any(|word| consume_keyword(&mut &text[at..], word))
}

/// Consumes `word` if `rest` starts with it as a whole word.
fn consume_keyword(rest: &mut &str, word: &str) -> bool {
    match rest.trim_start().strip_prefix(word) {
        Some(after) if !after.starts_with(is_name_char) => {
            *rest = after;
            true
        }
        _ => false,
    }
}

impl Condition {
    /// Higher values bind tighter. An operand of lower precedence is printed in parentheses.
    fn precedence(&self) -> u8 {
        match self {
            Condition::Any(_) => 0,
            Condition::All(_) => 1,
            Condition::Not(_) | Condition::Compare(_) => 2,
        }
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let format_operand = |part: &Condition| match part.precedence() > self.precedence() || part.precedence() == 2 {
            true => part.to_string(),
            false => format!("({part})"),
        };
        let joined =
            |parts: &[Condition], keyword: &str| parts.iter().map(format_operand).collect::<Vec<_>>().join(keyword);
        match self {
            Condition::Compare(comparison) => write!(f, "{comparison}"),
            Condition::Not(inner) => write!(f, "not {}", format_operand(inner)),
            Condition::All(parts) => f.write_str(&joined(parts, " and ")),
            Condition::Any(parts) => f.write_str(&joined(parts, " or ")),
        }
    }
}

//! Checks the names in an entry of `never` or `eventually`, which may have a pattern as in `blocked(*) > 45s`.

use plan::patterns::matching;
use plan::{Condition, Problem};

use crate::names::Names;
use crate::read::reader::Reader;
use crate::syntax::span::Span;

pub(super) fn check(reader: &mut Reader, condition: &Condition, span: Span) {
    for instance in reader.report.check(span, instances(&reader.names, condition)).unwrap_or_default() {
        reader.names.check_condition(&instance, span, &mut reader.report);
    }
}

/// The condition with each matching name in place of its pattern, or else the condition itself.
fn instances(names: &Names, condition: &Condition) -> Result<Vec<Condition>, Problem> {
    let patterns = condition.patterns();
    let pattern = match patterns.as_slice() {
        [] => return Ok(vec![condition.clone()]),
        [pattern] => pattern,
        [first, second, ..] => {
            let message = format!("a condition can have one pattern, and this has `{first}` and `{second}`");
            return Err(Problem::with_help(message, "write a condition for each"));
        }
    };
    let kind = plan::Terms::of(names.system).topic;
    // A function on a queue broker takes a queue, also on one that has topics.
    let declared = Vec::from_iter(names.queues.iter().chain(names.subscriptions.iter()).map(String::as_str));
    let declared = if declared.is_empty() { names.topics.keys().map(String::as_str).collect() } else { declared };
    Ok(matching(pattern, kind, &declared)?.into_iter().map(|name| condition.with_name(name)).collect())
}

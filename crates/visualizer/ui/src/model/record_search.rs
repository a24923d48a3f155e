//! Searches the whole trace for records by key, value, offset or partition. The search is incremental, so that it never
//! delays a frame.

use std::collections::BTreeSet;

use trace::{Event, EventKind};

use super::{FocusLink, Model, RecordId, text_of};

/// The limit on search results.
pub const MAX_RECORDS: usize = 200;
/// Small enough to search within one frame.
const RECORDS_PER_CALL: usize = 5_000;

/// An incremental search for records.
#[derive(Clone, Default, Debug)]
pub struct RecordSearch {
    /// The typed query. A record must match every word.
    pub text: String,
    /// The normalized query that `found` and `next` belong to.
    normalized_query: String,
    found: Vec<RecordId>,
    found_set: BTreeSet<RecordId>,
    /// The journeys and facts whose id is the query, as event indexes.
    with_id: Vec<usize>,
    /// The index of the next event to examine.
    next: usize,
}

impl RecordSearch {
    /// Creates a search for `text` without starting it.
    pub fn of(text: String) -> RecordSearch {
        RecordSearch { text, ..RecordSearch::default() }
    }

    /// The results so far: first the records at a typed offset, then the others in send order.
    pub fn found(&self) -> &[RecordId] {
        &self.found
    }

    /// The events that name the query as the id of an input or a fact. A lost input may have no record.
    pub(crate) fn events_with_id(&self) -> &[usize] {
        &self.with_id
    }

    /// Searches the next part of the trace, restarting if `text` has changed. Returns whether more remains to be
    /// searched.
    pub fn advance(&mut self, model: &Model) -> bool {
        let text = normalize(&self.text);
        if self.normalized_query != text {
            *self = RecordSearch {
                text: std::mem::take(&mut self.text),
                normalized_query: text.clone(),
                ..Default::default()
            };
            self.add_losses(model);
            self.add_offsets(model);
            self.with_id = events_with_id(model, &text);
        }
        if text.is_empty() {
            return false;
        }
        let words: Vec<Word> = text.split_whitespace().map(Word::of).collect();
        let sent = model.index().kind_names().position(|name| matches!(name, "RecordSent" | "MessagePublished"));
        let kinds = model.index().kinds().iter().enumerate().skip(self.next);
        let mut records = kinds.filter(|(_, kind)| Some(usize::from(**kind)) == sent).map(|(index, _)| index);
        for index in records.by_ref().take(RECORDS_PER_CALL) {
            self.next = index + 1;
            let Some(record) = matching_record(model, &model.events()[index], &words) else { continue };
            if self.found.len() < MAX_RECORDS && self.found_set.insert(record) {
                self.found.push(record);
            }
        }
        self.found.len() < MAX_RECORDS && records.next().is_some()
    }

    /// Adds the lost records if the query is `lost`.
    fn add_losses(&mut self, model: &Model) {
        let Some(losses) = model.losses().filter(|_| self.normalized_query == "lost") else { return };
        let records = losses.records.iter().filter_map(|loss| loss.record).take(MAX_RECORDS);
        self.found.extend(records.filter(|record| self.found_set.insert(*record)));
    }

    /// Adds the records stored at any offset in the query.
    fn add_offsets(&mut self, model: &Model) {
        let words: Vec<Word> = self.normalized_query.split_whitespace().map(Word::of).collect();
        let offsets = words.iter().filter_map(|word| word.offset);
        let all = offsets.flat_map(|offset| model.partitions().into_iter().map(move |partition| (partition, offset)));
        for (partition, offset) in all {
            for (_, _, joined) in model.records().range(partition, offset, offset.saturating_add(1)) {
                let record = model.records().id(model, joined).filter(|record| matches(model, *record, &words));
                self.found.extend(record.filter(|record| self.found_set.insert(*record)));
            }
        }
        self.found.truncate(MAX_RECORDS);
    }
}

/// Lowers the case of a query, and splits a link such as `orders/0:283` into its partition and its offset.
fn normalize(query: &str) -> String {
    match query.trim().parse() {
        Ok(FocusLink::Offset(partition, offset)) => format!("{partition} {offset}").to_lowercase(),
        _ => query.trim().to_lowercase(),
    }
}

/// Finds the journeys of an id, and then its facts.
fn events_with_id(model: &Model, id: &str) -> Vec<usize> {
    const MAX_EVENTS: usize = 8;
    let has_id = |index: &usize| match &model.events()[*index].kind {
        EventKind::JourneyTraced { journey } => journey.messages.iter().any(|it| it.id.eq_ignore_ascii_case(id)),
        EventKind::Did { id: own, .. } | EventKind::MayHaveDone { id: own, .. } => own.eq_ignore_ascii_case(id),
        _ => false,
    };
    let of_kind = |name| {
        let kind = model.index().kind_names().position(|it| it == name);
        let kinds = kind.map_or(&[][..], |_| model.index().kinds()).iter().enumerate();
        kinds.filter(move |(_, it)| Some(usize::from(**it)) == kind).map(|(index, _)| index)
    };
    ["JourneyTraced", "Did", "MayHaveDone"].into_iter().flat_map(of_kind).filter(has_id).take(MAX_EVENTS).collect()
}

/// A word of the query, with each way to parse it.
struct Word<'a> {
    text: &'a str,
    offset: Option<i64>,
    /// Topic and index.
    partition: Option<(&'a str, i32)>,
}

impl Word<'_> {
    fn of(text: &str) -> Word<'_> {
        let partition = text.rsplit_once('/').and_then(|(topic, index)| Some((topic, index.parse().ok()?)));
        Word { text, offset: text.parse().ok(), partition }
    }
}

/// The record or message that `event` sends, if it matches every word.
fn matching_record(model: &Model, event: &Event, words: &[Word]) -> Option<RecordId> {
    match event.kind {
        EventKind::MessagePublished { sequence, attempt: 0, .. } => {
            let is_match = words.iter().all(|word| super::queue::matches_word(event, word.text));
            is_match.then_some(RecordId { producer: event.node, sequence })
        }
        _ => RecordId::of(event).filter(|record| matches(model, *record, words)),
    }
}

fn matches(model: &Model, record: RecordId, words: &[Word]) -> bool {
    let event = model.records().sent(record).map(|index| &model.events()[index]);
    let Some((event, EventKind::RecordSent { partition, .. })) = event.map(|event| (event, &event.kind)) else {
        // A ring-buffer trace may lack the `RecordSent`.
        return words.iter().all(|word| word.offset.is_some());
    };
    let text = text_of(event).map(|text| (text.key.to_lowercase(), text.value.to_lowercase()));
    let topic = partition.topic.as_str();
    words.iter().all(|word| {
        text.as_ref().is_some_and(|(key, value)| key.contains(word.text) || value.contains(word.text))
            || word.offset.is_some_and(|offset| model.records().offset_of(model, record) == Some(offset))
            || topic.eq_ignore_ascii_case(word.text)
            || word.partition.is_some_and(|(of, index)| partition.index == index && topic.eq_ignore_ascii_case(of))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Vec<RecordId> {
        let model = Model::example();
        let mut search = RecordSearch::of(text.into());
        while search.advance(&model) {}
        search.found().to_vec()
    }

    #[test]
    fn records_at_a_typed_offset_come_before_text_matches() {
        let model = Model::example();
        let offsets = |text: &str| -> Vec<Option<i64>> {
            found(text).iter().map(|record| model.records().offset_of(&model, *record)).collect()
        };
        assert_eq!(offsets("283"), [Some(283), Some(283)], "two leader epochs wrote there");
        let all = offsets("79");
        assert_eq!(all[0], Some(79));
        assert!(all.len() > 1 && !all[1..].contains(&Some(79)), "{all:?}");
    }

    #[test]
    fn every_word_must_match_ignoring_case() {
        assert_eq!(found("ORDER 283 of"), found("283"));
        assert_eq!(found("orders/0 283"), found("283"));
        assert!(found("orders/7 283").is_empty() && found("no such words").is_empty() && found("  ").is_empty());
    }

    #[test]
    fn results_stop_at_the_limit() {
        assert_eq!(found("order").len(), MAX_RECORDS);
    }
}

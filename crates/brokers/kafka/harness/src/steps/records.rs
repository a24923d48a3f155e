//! Reads the records of a request or a response for the items of a step.

use bytes::Bytes;
use wire::batch::{batches, record_iterator};

/// Receives the offset of a record, and its key, header values and value.
type Visit<'a> = &'a mut dyn FnMut(i64, &[&[u8]]);

/// Visits each record that is no transaction marker.
pub fn for_each(records: &Option<Bytes>, visit: Visit<'_>) {
    let all = batches(records.clone().unwrap_or_default()).map_while(Result::ok);
    for batch in all.filter(|batch| !batch.header.is_control()) {
        let Ok(mut records) = record_iterator(&batch.bytes) else { return };
        while let Some(Ok(record)) = records.next_view() {
            let (headers, value) = (record.headers(), record.value());
            let headers = headers.iter().filter_map(|(_, value)| value.as_deref());
            let parts: Vec<&[u8]> = record.borrowed_key().into_iter().chain(headers).chain(value.as_deref()).collect();
            visit(record.offset, &parts);
        }
    }
}

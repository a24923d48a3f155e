//! The tagged fields in which a fetching follower names its broker epoch and the ids of its topics. Kafka has them in Fetch since versions 15
//! (KIP-903) and 13 (KIP-516); brokers here speak version 12, and add them under tags of their own, which other readers skip (KIP-482).

use std::collections::BTreeMap;

use bytes::{Buf, Bytes};
use uuid::Uuid;

const TAG: i32 = 103;
const TOPIC_ID: i32 = 104;

/// The fields of a follower's request; none as long as the broker has no epoch.
pub fn fields(broker: i32, broker_epoch: i64) -> BTreeMap<i32, Bytes> {
    if broker_epoch < 0 {
        return BTreeMap::new();
    }
    // The last byte says that it has no tagged fields of its own.
    let state = [&broker.to_be_bytes()[..], &broker_epoch.to_be_bytes(), &[0]].concat();
    BTreeMap::from([(TAG, state.into())])
}

/// The broker epoch that these fields name, -1 if none.
pub fn broker_epoch(fields: &BTreeMap<i32, Bytes>) -> i64 {
    let epoch = fields.get(&TAG).and_then(|state| state.get(4..12));
    epoch.map_or(-1, |mut epoch| epoch.get_i64())
}

/// The fields of one topic in a follower's request; none for a topic without an id.
pub fn topic_fields(id: Option<Uuid>) -> BTreeMap<i32, Bytes> {
    let id = id.filter(|id| !id.is_nil());
    id.map_or_else(BTreeMap::new, |id| [(TOPIC_ID, Bytes::copy_from_slice(id.as_bytes()))].into())
}

/// The topic id that these fields name.
pub fn topic_id(fields: &BTreeMap<i32, Bytes>) -> Option<Uuid> {
    Uuid::from_slice(fields.get(&TOPIC_ID)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topics_id_is_read_as_it_was_named() {
        let id = Uuid::from_u128(7);
        assert_eq!(topic_id(&topic_fields(Some(id))), Some(id));
        assert_eq!(topic_id(&topic_fields(Some(Uuid::nil()))), None);
        assert_eq!(topic_id(&BTreeMap::from([(TOPIC_ID, Bytes::from_static(b"short"))])), None);
    }

    #[test]
    fn an_epoch_is_read_as_it_was_named() {
        assert_eq!(broker_epoch(&fields(2, 77)), 77);
        assert_eq!(broker_epoch(&fields(2, -1)), -1);
        assert_eq!(broker_epoch(&BTreeMap::from([(TAG, Bytes::from_static(b"short"))])), -1);
    }
}

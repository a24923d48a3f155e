//! Encodes the tagged fields in which a follower's Fetch carries its broker epoch and its topic ids. Kafka has these
//! since Fetch versions 15 (KIP-903) and 13 (KIP-516). Brokers here send version 12 and add them under custom tags,
//! which other readers skip (KIP-482).

use std::collections::BTreeMap;

use bytes::{Buf, Bytes};
use uuid::Uuid;

const REPLICA_STATE_TAG: i32 = 103;
const TOPIC_ID_TAG: i32 = 104;

/// The tagged fields of a follower's request; empty while the broker has no epoch.
pub fn fields(broker: i32, broker_epoch: i64) -> BTreeMap<i32, Bytes> {
    if broker_epoch < 0 {
        return BTreeMap::new();
    }
    // The last byte is the struct's own count of tagged fields.
    let state = [&broker.to_be_bytes()[..], &broker_epoch.to_be_bytes(), &[0]].concat();
    BTreeMap::from([(REPLICA_STATE_TAG, state.into())])
}

/// The broker epoch in these fields, or -1.
pub fn broker_epoch(fields: &BTreeMap<i32, Bytes>) -> i64 {
    let epoch = fields.get(&REPLICA_STATE_TAG).and_then(|state| state.get(4..12));
    epoch.map_or(-1, |mut epoch| epoch.get_i64())
}

/// The tagged fields of one topic in a follower's request; empty for a topic without an id.
pub fn topic_fields(id: Option<Uuid>) -> BTreeMap<i32, Bytes> {
    let id = id.filter(|id| !id.is_nil());
    id.map_or_else(BTreeMap::new, |id| [(TOPIC_ID_TAG, Bytes::copy_from_slice(id.as_bytes()))].into())
}

/// The topic id in these fields.
pub fn topic_id(fields: &BTreeMap<i32, Bytes>) -> Option<Uuid> {
    Uuid::from_slice(fields.get(&TOPIC_ID_TAG)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_id_survives_a_round_trip() {
        let id = Uuid::from_u128(7);
        assert_eq!(topic_id(&topic_fields(Some(id))), Some(id));
        assert_eq!(topic_id(&topic_fields(Some(Uuid::nil()))), None);
        assert_eq!(topic_id(&BTreeMap::from([(TOPIC_ID_TAG, Bytes::from_static(b"short"))])), None);
    }

    #[test]
    fn a_broker_epoch_survives_a_round_trip() {
        assert_eq!(broker_epoch(&fields(2, 77)), 77);
        assert_eq!(broker_epoch(&fields(2, -1)), -1);
        assert_eq!(broker_epoch(&BTreeMap::from([(REPLICA_STATE_TAG, Bytes::from_static(b"short"))])), -1);
    }
}

//! Checks that every message decodes to the value that was encoded.

use odradek_wire::kafka::{
    Api, RequestHeader, StrBytes, api_name, decode_request, decode_response, describe_request, describe_response,
    encode_request, encode_response, frame_length, versions,
};

use crate::samples::{all_versions, request, response};

#[test]
fn every_request_round_trips_at_every_version() {
    for (api, version) in all_versions() {
        for client_id in [None, Some(StrBytes::from_static_str("orders-0"))] {
            let header = RequestHeader::new(api, version, 1_234, client_id);
            let sample = request(api, version);
            let frame =
                encode_request(&header, &sample).unwrap_or_else(|error| panic!("{api:?} {version}: {error}")).join();
            assert_eq!(frame_length(&frame), Ok(Some(frame.len())));
            let label = describe_request(&frame);
            assert_eq!((label.api, label.correlation), (Some(api.key()), 1_234));
            assert_eq!(decode_request(frame), Ok((header, sample)), "{api:?} {version}");
        }
    }
}

#[test]
fn every_response_round_trips_at_every_version() {
    for (api, version) in all_versions() {
        let sample = response(api, version);
        let frame = encode_response(api.key(), version, 1_234, &sample)
            .unwrap_or_else(|error| panic!("{api:?} {version}: {error}"))
            .join();
        assert_eq!(frame_length(&frame), Ok(Some(frame.len())));
        let label = describe_response(&frame);
        assert_eq!((label.api, label.correlation), (None, 1_234));
        assert_eq!(decode_response(api.key(), version, frame), Ok((1_234, sample)), "{api:?} {version}");
    }
}

#[test]
fn every_api_matches_its_samples_key_and_name() {
    for (api, version) in all_versions() {
        assert_eq!((request(api, version).api(), response(api, version).api()), (api, api));
        assert_eq!(Api::from_key(api.key()), Some(api));
        assert_eq!(format!("{api:?}"), api_name(api.key()));
    }
    assert!(Api::from_key(999).is_none());
}

#[test]
fn peers_with_the_same_table_negotiate_the_default_version() {
    let table = versions::advertised(true);
    for &api in Api::ALL {
        assert_eq!(versions::highest_common(api, &table), Some(api.range().default_version()));
    }
}

#[test]
fn negotiation_fails_without_a_common_served_version() {
    let mut old = versions::advertised(false);
    for range in &mut old {
        (range.min_version, range.max_version) = (0, 0);
    }
    // A peer that supports only Produce 0 has no common version, because 0 is advertised but never served.
    assert_eq!(versions::highest_common(Api::Produce, &old), None);
    assert_eq!(versions::highest_common(Api::Metadata, &old), Some(0));
    assert_eq!(versions::highest_common(Api::LeaderAndIsr, &old), None);
}

#[test]
fn version_2_of_the_share_apis_inserts_its_fields_where_kafkas_schemas_have_them() {
    let encode =
        |api, version| encode_request(&RequestHeader::new(api, version, 1, None), &request(api, 2)).unwrap().join();
    let encode_reply = |version| encode_response(79, version, 1, &response(Api::ShareAcknowledge, 2)).unwrap().join();
    // Each case has the end of the preceding field: the batch size, the session epoch, the error message.
    for (old, new, before, inserted) in [
        (encode(Api::ShareFetch, 1), encode(Api::ShareFetch, 2), [0, 0, 0, 11], &[1, 0][..]),
        (encode(Api::ShareAcknowledge, 1), encode(Api::ShareAcknowledge, 2), [0, 0, 0, 3], &[1]),
        (encode_reply(1), encode_reply(2), *b"late", &30_000_i32.to_be_bytes()),
    ] {
        let at = old.windows(4).position(|bytes| bytes == before).unwrap() + 4;
        assert_eq!(new[at..], [inserted, &old[at..]].concat());
    }
}

//! Describes the removed versions, after the files `common/message/*.json` of Kafka 3.9.

use super::convert::Field::{self, Array, ConfigSource, Fixed, ListedOffset, Only, Since, Text};
use crate::kafka::Api;

/// The fields of an API's messages, up to the last one that differs from the oldest remaining version.
pub struct Schema {
    pub request: &'static [Field],
    pub response: &'static [Field],
}

impl Schema {
    /// `None` unless the version was removed and is supported.
    #[inline]
    pub fn of(api: Api, version: i16) -> Option<&'static Schema> {
        let schema = match api {
            Api::ListOffsets => &LIST_OFFSETS,
            Api::OffsetCommit => &OFFSET_COMMIT,
            Api::CreateTopics => &CREATE_TOPICS,
            Api::DeleteTopics => &Schema { request: &[], response: &[Since(1, &THROTTLE_TIME, &[0; 4])] },
            Api::OffsetForLeaderEpoch => &OFFSET_FOR_LEADER_EPOCH,
            Api::DescribeConfigs => &DESCRIBE_CONFIGS,
            Api::OffsetFetch | Api::DescribeLogDirs => &Schema { request: &[], response: &[] },
            _ => return None,
        };
        (0..api.range().served_minimum).contains(&version).then_some(schema)
    }
}

const BROKER: Field = Fixed(4);
const EPOCH: Field = Fixed(4);
const ERROR_CODE: Field = Fixed(2);
const NAME: Field = Text;
const OFFSET: Field = Fixed(8);
const PARTITION: Field = Fixed(4);
const THROTTLE_TIME: Field = Fixed(4);
const TIMESTAMP: Field = Fixed(8);
const VALUE: Field = Text;

const LIST_OFFSETS: Schema = {
    const MAX_NUM_OFFSETS: Field = Only(0, &Fixed(4), &[0, 0, 0, 1]);
    Schema {
        request: &[BROKER, Array(&[NAME, Array(&[PARTITION, TIMESTAMP, MAX_NUM_OFFSETS])])],
        response: &[Array(&[NAME, Array(&[PARTITION, ERROR_CODE, Since(1, &TIMESTAMP, &[0xff; 8]), ListedOffset])])],
    }
};

const OFFSET_COMMIT: Schema = {
    const GENERATION: Field = Since(1, &Fixed(4), &[0xff; 4]);
    const MEMBER: Field = Since(1, &Text, &[0; 2]);
    const RETENTION_TIME: Field = Since(2, &Fixed(8), &[0xff; 8]);
    const METADATA: Field = Text;
    const PARTITIONS: Field = Array(&[PARTITION, OFFSET, Only(1, &TIMESTAMP, &[0xff; 8]), METADATA]);
    Schema { request: &[NAME, GENERATION, MEMBER, RETENTION_TIME, Array(&[NAME, PARTITIONS])], response: &[] }
};

const CREATE_TOPICS: Schema = {
    const PARTITIONS_AND_REPLICATION: Field = Fixed(6);
    const ASSIGNMENTS: Field = Array(&[PARTITION, Array(&[BROKER])]);
    const TOPICS: Field = Array(&[NAME, PARTITIONS_AND_REPLICATION, ASSIGNMENTS, Array(&[NAME, VALUE])]);
    const TIMEOUT: Field = Fixed(4);
    const VALIDATE_ONLY: Field = Since(1, &Fixed(1), &[0]);
    const ERROR_MESSAGE: Field = Since(1, &Text, &[0xff; 2]);
    Schema {
        request: &[TOPICS, TIMEOUT, VALIDATE_ONLY],
        response: &[Since(2, &THROTTLE_TIME, &[0; 4]), Array(&[NAME, ERROR_CODE, ERROR_MESSAGE])],
    }
};

const OFFSET_FOR_LEADER_EPOCH: Schema = Schema {
    request: &[Array(&[NAME, Array(&[PARTITION, Since(2, &EPOCH, &[0xff; 4]), EPOCH])])],
    response: &[
        Since(2, &THROTTLE_TIME, &[0; 4]),
        Array(&[NAME, Array(&[ERROR_CODE, PARTITION, Since(1, &EPOCH, &[0xff; 4]), OFFSET])]),
    ],
};

const DESCRIBE_CONFIGS: Schema = {
    const RESOURCE_TYPE: Field = Fixed(1);
    const INCLUDE_SYNONYMS: Field = Since(1, &Fixed(1), &[0]);
    const ERROR_MESSAGE: Field = Text;
    const READ_ONLY: Field = Fixed(1);
    const IS_SENSITIVE: Field = Fixed(1);
    const SYNONYMS: Field = Since(1, &Array(&[NAME, VALUE, ConfigSource]), &[0; 4]);
    const CONFIGS: Field = Array(&[NAME, VALUE, READ_ONLY, ConfigSource, IS_SENSITIVE, SYNONYMS]);
    Schema {
        request: &[Array(&[RESOURCE_TYPE, NAME, Array(&[NAME])]), INCLUDE_SYNONYMS],
        response: &[THROTTLE_TIME, Array(&[ERROR_CODE, ERROR_MESSAGE, RESOURCE_TYPE, NAME, CONFIGS])],
    }
};

//! Deprecated names of renamed items, kept so that existing programs compile.

use std::collections::BTreeMap;
use std::time::Duration;

use host::{Address, BoxFuture, Host};
use trace::{EventId, Partition};

use crate::{Admin, ClientError, PolledRecord, read_partitions, read_partitions_as, read_until_error};

/// Deprecated name of [`read_until_error`].
#[deprecated(since = "0.3.0", note = "renamed to `read_until_error`")]
pub fn read_far(
    host: &Host,
    bootstrap: Vec<Address>,
    partition: Partition,
    timeout: Duration,
) -> BoxFuture<'_, (Vec<PolledRecord>, Option<ClientError>)> {
    read_until_error(host, bootstrap, partition, timeout)
}

/// Deprecated name of [`read_partitions`].
#[deprecated(since = "0.3.0", note = "renamed to `read_partitions`")]
pub fn read_together<'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
) -> BoxFuture<'a, BTreeMap<Partition, Vec<PolledRecord>>> {
    read_partitions(host, bootstrap, partitions, timeout)
}

/// Deprecated name of [`read_partitions_as`].
#[deprecated(since = "0.3.0", note = "renamed to `read_partitions_as`")]
pub fn read_together_as<'a, T: 'a>(
    host: &'a Host,
    bootstrap: Vec<Address>,
    partitions: &'a [Partition],
    timeout: Duration,
    convert: fn(&PolledRecord) -> T,
) -> BoxFuture<'a, BTreeMap<Partition, Vec<T>>> {
    read_partitions_as(host, bootstrap, partitions, timeout, convert)
}

impl Admin {
    /// Deprecated name of [`Admin::wait_for_reassignment`].
    #[deprecated(since = "0.3.0", note = "renamed to `wait_for_reassignment`")]
    pub fn reassigned(
        &self,
        cause: EventId,
        partition: Partition,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<EventId, ClientError>> {
        self.wait_for_reassignment(cause, partition, timeout)
    }
}

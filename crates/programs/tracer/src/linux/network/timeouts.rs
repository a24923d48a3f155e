//! Interprets the socket options with which a program detects a dead peer. The limits and defaults are those of tcp(7).

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::SocketTimeouts;

/// A numeric option of the level `IPPROTO_TCP`.
struct TcpOption {
    name: i32,
    default: i32,
    range: RangeInclusive<i32>,
}

const OPTIONS: [TcpOption; 4] = [
    TcpOption { name: libc::TCP_KEEPIDLE, default: 7200, range: 1..=32_767 },
    TcpOption { name: libc::TCP_KEEPINTVL, default: 75, range: 1..=32_767 },
    TcpOption { name: libc::TCP_KEEPCNT, default: 9, range: 1..=127 },
    TcpOption { name: libc::TCP_USER_TIMEOUT, default: 0, range: 0..=i32::MAX },
];

fn find(level: i32, name: i32) -> Option<TcpOption> {
    OPTIONS.into_iter().find(|option| (level, name) == (libc::IPPROTO_TCP, option.name))
}

fn parse(value: &[u8]) -> Option<i32> {
    value.first_chunk().copied().map(i32::from_le_bytes)
}

/// False if Linux refuses this value of a timeout with `EINVAL`.
pub fn is_valid(level: i32, name: i32, value: &[u8]) -> bool {
    find(level, name).is_none_or(|option| parse(value).is_some_and(|number| option.range.contains(&number)))
}

/// The value of an option among a socket's `options`, or its default. `None` unless the option is a timeout.
pub fn value(options: &BTreeMap<(i32, i32), Vec<u8>>, level: i32, name: i32) -> Option<i32> {
    find(level, name).map(|option| options.get(&(level, name)).and_then(|it| parse(it)).unwrap_or(option.default))
}

pub fn of(options: &BTreeMap<(i32, i32), Vec<u8>>, has_keepalive: bool) -> SocketTimeouts {
    let [idle, interval, keepalive_probes, user_timeout] =
        OPTIONS.map(|option| value(options, libc::IPPROTO_TCP, option.name).map_or(0, i32::unsigned_abs));
    SocketTimeouts {
        keepalive_idle: has_keepalive.then(|| Duration::from_secs(idle.into())),
        keepalive_interval: Duration::from_secs(interval.into()),
        keepalive_probes,
        user_timeout: (user_timeout > 0).then(|| Duration::from_millis(user_timeout.into())),
    }
}

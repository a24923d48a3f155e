//! Converts between the addresses that a program passes and the network's own, which are all of IPv4.
//!
//! As in Docker's default network, a container has IPv6 only on its loopback interface. `::` stands for 0.0.0.0 and `::1` for 127.0.0.1.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddrV4};

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Family {
    V4,
    /// A socket of IPv6 that also has peers of IPv4, with mapped addresses.
    DualStack,
    V6Only,
}

impl Family {
    /// Whether two sockets can be each other's peers, or compete for a port.
    pub fn overlaps(self, other: Family) -> bool {
        self == other || [self, other].contains(&Family::DualStack)
    }

    /// The size of a `sockaddr_in`, or of a `sockaddr_in6` without its scope.
    pub fn address_size(self) -> usize {
        if self == Family::V4 { 8 } else { 24 }
    }

    /// Decodes [`Family::address_size`] bytes, and returns the family that a socket has with that address. `None` if no interface
    /// has or reaches it.
    pub fn decode(self, bytes: &[u8]) -> Option<(SocketAddrV4, Family)> {
        let (address, family) = match bytes.last_chunk::<16>().map(|octets| Ipv6Addr::from(*octets)) {
            None => (Ipv4Addr::from(*bytes.last_chunk::<4>()?), self),
            Some(Ipv6Addr::UNSPECIFIED) => (Ipv4Addr::UNSPECIFIED, self),
            Some(Ipv6Addr::LOCALHOST) => (Ipv4Addr::LOCALHOST, Family::V6Only),
            Some(other) => (other.to_ipv4_mapped().filter(|_| self == Family::DualStack)?, self),
        };
        Some((SocketAddrV4::new(address, u16::from_be_bytes([bytes[2], bytes[3]])), family))
    }

    /// Encodes a `sockaddr_in` or a `sockaddr_in6`.
    pub fn encode(self, address: SocketAddrV4) -> Vec<u8> {
        let start = |family: i32| [(family as u16).to_le_bytes(), address.port().to_be_bytes()].concat();
        let ip = match self {
            Family::V4 => return [&start(libc::AF_INET)[..], &address.ip().octets(), &[0; 8]].concat(),
            _ if address.ip().is_unspecified() => Ipv6Addr::UNSPECIFIED,
            Family::DualStack => address.ip().to_ipv6_mapped(),
            Family::V6Only => Ipv6Addr::LOCALHOST,
        };
        [&start(libc::AF_INET6)[..], &[0; 4], &ip.octets(), &[0; 4]].concat()
    }
}

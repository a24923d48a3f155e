//! Responds to DNS queries over TCP and UDP (RFC 1035), with an IPv4 address for every name.

use std::net::Ipv4Addr;

const HEADER_SIZE: usize = 12;
/// The type and class of a question for an IPv4 address.
const TYPE_A: [u8; 4] = [0, 1, 0, 1];
/// A response with recursion desired and available, and without an error.
const FLAGS: [u8; 2] = [0x81, 0x80];
/// A pointer to the question's name, the type and class, a lifetime of one hour, and the length of an address.
const ANSWER: [u8; 12] = [0xc0, HEADER_SIZE as u8, 0, 1, 0, 1, 0, 0, 0x0e, 0x10, 0, 4];

/// Removes the complete queries from `buffered`, and returns their responses. A malformed query gets none.
pub fn respond(buffered: &mut Vec<u8>, mut address_of: impl FnMut(&str) -> Option<Ipv4Addr>) -> Vec<u8> {
    let mut responses = Vec::new();
    while let Some((prefix, rest)) = buffered.split_first_chunk()
        && let Some(query) = rest.get(..usize::from(u16::from_be_bytes(*prefix)))
    {
        let length = 2 + query.len();
        if let Some(response) = response(query, &mut address_of) {
            responses.extend((response.len() as u16).to_be_bytes());
            responses.extend(response);
        }
        buffered.drain(..length);
    }
    responses
}

/// The response to one query. `None` if it is malformed.
pub fn response(query: &[u8], address_of: &mut impl FnMut(&str) -> Option<Ipv4Addr>) -> Option<Vec<u8>> {
    let (mut labels, mut end) = (Vec::new(), HEADER_SIZE);
    while let length @ 1.. = usize::from(*query.get(end).filter(|_| end < HEADER_SIZE + 256)?) {
        labels.push(String::from_utf8_lossy(query.get(end + 1..end + 1 + length)?));
        end += 1 + length;
    }
    let question = query.get(HEADER_SIZE..end + 1 + TYPE_A.len())?;
    let address = question.ends_with(&TYPE_A).then(|| address_of(&labels.join("."))).flatten();
    let counts = [0, 1, 0, u8::from(address.is_some()), 0, 0, 0, 0];
    let mut response = [&query[..2], &FLAGS, &counts, question].concat();
    response.extend(address.iter().flat_map(|address| ANSWER.into_iter().chain(address.octets())));
    Some(response)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn query(record_type: u8) -> Vec<u8> {
        [&[0, 24, 7, 9, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0][..], b"\x02db\x03org\0", &[0, record_type, 0, 1]].concat()
    }

    fn address_of(name: &str) -> Option<Ipv4Addr> {
        (name == "db.org").then_some(Ipv4Addr::new(127, 77, 0, 5))
    }

    #[test]
    fn a_query_that_arrives_in_pieces_is_answered_once_it_is_complete() {
        let mut buffered = query(1)[..9].to_vec();
        assert!(respond(&mut buffered, address_of).is_empty());
        buffered.extend(&query(1)[9..]);
        let response = respond(&mut buffered, address_of);
        assert!(response.starts_with(&[0, 40, 7, 9, 0x81, 0x80, 0, 1, 0, 1]) && response.ends_with(&[127, 77, 0, 5]));
        assert!(buffered.is_empty());
    }

    #[test]
    fn a_query_for_an_ipv6_address_gets_no_records() {
        assert!(respond(&mut query(28), address_of).starts_with(&[0, 24, 7, 9, 0x81, 0x80, 0, 1, 0, 0]));
    }

    proptest! {
        #[test]
        fn a_mutated_query_is_consumed_without_a_panic(changes in prop::collection::vec((2..26_usize, any::<u8>()), 1..6)) {
            let mut buffered = query(1);
            changes.into_iter().for_each(|(index, byte)| buffered[index] = byte);
            respond(&mut buffered, address_of);
            prop_assert!(buffered.is_empty());
        }
    }
}

//! Collects the queues' responses to a link's messages. Unlike a 0-9-1 channel, a link does not count a deleted queue as
//! a confirm.

use std::collections::BTreeMap;

/// One queue's response to a message, and the result of all of them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Response {
    Confirmed,
    Refused,
    Deleted,
}

struct Unconfirmed {
    /// `None` if the client has settled the message itself.
    delivery: Option<u32>,
    remaining_queues: usize,
    has_confirm: bool,
}

#[derive(Default)]
pub struct Confirms {
    unconfirmed: BTreeMap<u64, Unconfirmed>,
    last_tag: u64,
}

impl Confirms {
    pub fn len(&self) -> usize {
        self.unconfirmed.len()
    }

    /// Adds a message that goes to at least one queue, and returns its tag.
    pub fn expect(&mut self, delivery: Option<u32>, queues: usize) -> u64 {
        assert!(queues > 0, "an unconfirmed message waits for at least one queue");
        self.last_tag += 1;
        self.unconfirmed.insert(self.last_tag, Unconfirmed { delivery, remaining_queues: queues, has_confirm: false });
        self.last_tag
    }

    /// Returns the delivery and its result, if this response decides an unsettled one.
    pub fn resolve(&mut self, tag: u64, response: Response) -> Option<(u32, Response)> {
        let message = self.unconfirmed.get_mut(&tag)?;
        message.remaining_queues -= 1;
        message.has_confirm |= response == Response::Confirmed;
        let result = match response {
            Response::Refused => Response::Refused,
            _ if message.remaining_queues > 0 => return None,
            _ if message.has_confirm => Response::Confirmed,
            _ => Response::Deleted,
        };
        Some((self.unconfirmed.remove(&tag)?.delivery?, result))
    }
}

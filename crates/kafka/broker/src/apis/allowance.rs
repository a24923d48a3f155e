//! Clients that send or fetch more than their quota have to wait (KIP-13): the response says how long, and the server reads nothing of theirs
//! before (KIP-219).

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::Time;
use sorted::Map;

use crate::metadata::quotas;
use crate::metadata::view::View;
use crate::meter::Meter;

/// What is limited.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Flow {
    /// What producers send.
    Produced,
    /// What consumers fetch.
    Fetched,
}

/// What clients used of their quotas lately: by client id, or together under none.
type Used = Map<(Flow, Option<String>), Rc<Meter>>;

/// What clients used of their quotas lately.
#[derive(Default)]
pub struct Usage(RefCell<Used>);

/// What a client may send or fetch.
pub struct Allowance {
    rate: f64,
    used: Rc<Meter>,
}

impl Usage {
    /// What the quotas that the broker knows allow this client; none if nothing limits it.
    pub fn allowance(&self, view: &View, flow: Flow, client_id: &str, now: Time) -> Option<Allowance> {
        let name = match flow {
            Flow::Produced => "producer_byte_rate",
            Flow::Fetched => "consumer_byte_rate",
        };
        let limit = quotas::limit(&view.quotas(), name, client_id)?;
        let mut used = self.0.borrow_mut();
        let key = (flow, (!limit.is_shared).then(|| client_id.to_owned()));
        if !used.contains_key(&key) {
            // Clients may call themselves anything: those that are gone are not kept.
            used.retain(|_, meter| !meter.is_idle(now));
        }
        Some(Allowance { rate: limit.rate, used: used.entry(key).or_default().clone() })
    }
}

impl Allowance {
    /// The most that fits into the quota at once.
    pub fn capacity(&self) -> usize {
        Meter::capacity(self.rate)
    }

    /// Counts what came already; returns how long the client has to wait.
    pub fn took(&self, bytes: usize, now: Time) -> Duration {
        self.used.count(bytes, now);
        self.used.excess(0, self.rate, now)
    }

    /// Counts what would be sent.
    ///
    /// # Errors
    /// How long the client has to wait if that is too much: then nothing is counted, and nothing may be sent.
    pub fn take(&self, bytes: usize, now: Time) -> Result<(), Duration> {
        match self.used.excess(bytes, self.rate, now) {
            Duration::ZERO => {
                self.used.count(bytes, now);
                Ok(())
            }
            wait => Err(wait),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Settings;
    use crate::metadata::quotas::{CLIENT_ID, Entity, Limits, Quotas, USER};

    fn view(kind: &str) -> View {
        let limits = Limits::from([("producer_byte_rate".to_owned(), 100.0), ("consumer_byte_rate".to_owned(), 100.0)]);
        let view = View::new(Rc::new(Settings::default()));
        view.set_quotas(Quotas::from([(Entity::from([(kind.to_owned(), None)]), limits)]));
        view
    }

    #[test]
    fn clients_have_a_quota_each_or_share_their_users() {
        let now = Time::from_millis(50_000);
        for (kind, waits) in [(CLIENT_ID, Duration::ZERO), (USER, Duration::from_secs(2))] {
            let (usage, view) = (Usage::default(), view(kind));
            let allowance = |client| usage.allowance(&view, Flow::Produced, client, now).unwrap();
            assert_eq!(allowance("a").took(1_100, now), Duration::from_secs(1));
            assert_eq!(allowance("b").took(100, now), waits, "{kind}");
        }
        let none = View::new(Rc::new(Settings::default()));
        assert!(Usage::default().allowance(&none, Flow::Fetched, "a", now).is_none());
    }

    #[test]
    fn what_is_not_sent_is_not_counted() {
        let (usage, view, now) = (Usage::default(), view(CLIENT_ID), Time::from_millis(50_000));
        let allowance = usage.allowance(&view, Flow::Fetched, "a", now).unwrap();
        assert_eq!(allowance.take(1_500, now), Err(Duration::from_secs(5)));
        assert_eq!(allowance.take(1_000, now), Ok(()));
        assert_eq!(allowance.capacity(), 1_000);
    }
}

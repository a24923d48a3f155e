//! Throttles clients that exceed their produce or fetch quota (KIP-13). The response carries the throttle time, and the
//! server mutes the connection for that long (KIP-219).

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::Time;
use sorted::Map;
use trace::Name;

use crate::metadata::quotas;
use crate::metadata::view::MetadataView;
use crate::meter::Meter;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum QuotaType {
    /// `producer_byte_rate`.
    Produce,
    /// `consumer_byte_rate`.
    Fetch,
}

/// Byte rates by quota type, user and client id. A part that the quota does not distinguish is `None`.
type Meters = Map<(QuotaType, Option<Name>, Option<String>), Rc<Meter>>;

/// The recent byte rates of all clients that have a quota.
#[derive(Default)]
pub struct ClientQuotaManager(RefCell<Meters>);

/// A client's quota in bytes per second, and its recent usage.
pub struct ClientQuota {
    rate: f64,
    used: Rc<Meter>,
}

impl ClientQuotaManager {
    /// The quota that applies to this client; `None` if it is unlimited.
    pub fn quota(
        &self,
        view: &MetadataView,
        quota_type: QuotaType,
        (user, client_id): (Option<Name>, &str),
        now: Time,
    ) -> Option<ClientQuota> {
        let name = match quota_type {
            QuotaType::Produce => "producer_byte_rate",
            QuotaType::Fetch => "consumer_byte_rate",
        };
        let limit = quotas::find_limit(&view.quotas(), name, user.map(Name::as_str), client_id)?;
        let mut used = self.0.borrow_mut();
        let key = (quota_type, user.filter(|_| limit.is_per_user), (!limit.is_shared).then(|| client_id.to_owned()));
        if !used.contains_key(&key) {
            // Client ids are arbitrary, so drop idle entries to bound the memory.
            used.retain(|_, meter| !meter.is_idle(now));
        }
        Some(ClientQuota { rate: limit.rate, used: used.entry(key).or_default().clone() })
    }
}

impl ClientQuota {
    /// The largest burst in bytes that the quota allows.
    pub fn capacity(&self) -> usize {
        Meter::capacity(self.rate)
    }

    /// Records bytes that were already received. Returns the throttle time.
    pub fn record(&self, bytes: usize, now: Time) -> Duration {
        self.used.record(bytes, now);
        self.used.throttle_time(0, self.rate, now)
    }

    /// Records bytes that are about to be sent, if the quota allows them.
    ///
    /// # Errors
    /// The throttle time, if they exceed the quota. Nothing is recorded then, and nothing may be sent.
    pub fn try_record(&self, bytes: usize, now: Time) -> Result<(), Duration> {
        match self.used.throttle_time(bytes, self.rate, now) {
            Duration::ZERO => {
                self.used.record(bytes, now);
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

    fn view(kind: &str) -> MetadataView {
        let limits = Limits::from([("producer_byte_rate".to_owned(), 100.0), ("consumer_byte_rate".to_owned(), 100.0)]);
        let view = MetadataView::new(Rc::new(Settings::default()));
        view.set_quotas(Quotas::from([(Entity::from([(kind.to_owned(), None)]), limits)]));
        view
    }

    #[test]
    fn a_client_id_quota_is_per_client_and_a_user_quota_is_shared() {
        let now = Time::from_millis(50_000);
        for (kind, throttle_time_of_b) in [(CLIENT_ID, Duration::ZERO), (USER, Duration::from_secs(2))] {
            let (quota_manager, view) = (ClientQuotaManager::default(), view(kind));
            let quota = |client| quota_manager.quota(&view, QuotaType::Produce, (None, client), now).unwrap();
            assert_eq!(quota("a").record(1_100, now), Duration::from_secs(1));
            assert_eq!(quota("b").record(100, now), throttle_time_of_b, "{kind}");
        }
        let none = MetadataView::new(Rc::new(Settings::default()));
        assert!(ClientQuotaManager::default().quota(&none, QuotaType::Fetch, (None, "a"), now).is_none());
    }

    #[test]
    fn two_users_share_a_client_id_quota_and_no_user_quota() {
        let now = Time::from_millis(50_000);
        for (kind, throttle_time_of_bob) in [(CLIENT_ID, Duration::from_secs(2)), (USER, Duration::ZERO)] {
            let (quota_manager, view) = (ClientQuotaManager::default(), view(kind));
            let quota = |user| quota_manager.quota(&view, QuotaType::Produce, (Some(Name::new(user)), "a"), now);
            assert_eq!(quota("alice").unwrap().record(1_100, now), Duration::from_secs(1));
            assert_eq!(quota("bob").unwrap().record(100, now), throttle_time_of_bob, "{kind}");
        }
    }

    #[test]
    fn a_throttled_fetch_does_not_count_against_the_quota() {
        let (quota_manager, view, now) = (ClientQuotaManager::default(), view(CLIENT_ID), Time::from_millis(50_000));
        let quota = quota_manager.quota(&view, QuotaType::Fetch, (None, "a"), now).unwrap();
        assert_eq!(quota.try_record(1_500, now), Err(Duration::from_secs(5)));
        assert_eq!(quota.try_record(1_000, now), Ok(()));
        assert_eq!(quota.capacity(), 1_000);
    }
}

//! Finds the programs that gave up after ApiVersions. librdkafka does so if it needs SASL and the brokers advertise
//! none, so no broker can report the reason.

use std::cell::RefCell;

use harness::service_rows::service_of;
use harness::warnings::Warning;
use plan::Plan;
use sorted::Map;
use trace::Name;
use wire::kafka::{Api, describe_request};

/// The number of ApiVersions requests from which a program is known to retry.
const MIN_ATTEMPTS: u32 = 3;

/// For each node, the number of its ApiVersions requests, or `None` once it has sent another request.
#[derive(Default)]
pub(crate) struct Handshakes(RefCell<Map<Name, Option<u32>>>);

impl Handshakes {
    pub(super) fn on_request(&self, node: Name, frame: &[u8]) {
        let mut nodes = self.0.borrow_mut();
        let attempts = nodes.entry(node).or_insert(Some(0));
        let is_api_versions = describe_request(frame).api == Some(Api::ApiVersions.key());
        *attempts = attempts.filter(|_| is_api_versions).map(|count| count.saturating_add(1));
    }

    pub fn warnings(&self, plan: &Plan) -> Vec<Warning> {
        let nodes = self.0.borrow();
        let stuck = nodes.iter().filter(|(_, attempts)| **attempts >= Some(MIN_ATTEMPTS));
        let services: sorted::Set<&str> = stuck.map(|(node, _)| service_of(*node)).collect();
        let warning = |service| {
            let message = format!(
                "{service} sent no request but ApiVersions, as librdkafka does if it uses SASL and the cluster has no \
                 user. Add a [[user]], or switch SASL off"
            );
            Warning::new("no-user", service, message)
        };
        services.into_iter().filter(|_| plan.security.users.is_empty()).map(warning).collect()
    }
}

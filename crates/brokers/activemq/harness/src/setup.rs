//! Creates the scenario's queues and topics before the services start. ActiveMQ creates each at its first link.

use std::time::Duration;

use amqp_client::{Config, Connection, Error, Target};
use harness::context::RunState;
use host::Host;
use plan::Plan;
use queue_harness::services::CONNECT_TIMEOUT;
use trace::EventId;

use super::link::{address, credentials, process_id};
use super::message::{queue_address, topic_address};

/// The delay before the brokers are tried again.
const RETRY_BACKOFF: Duration = Duration::from_millis(100);

/// Creates everything but the subscriptions, which belong to their consumers. Retries until a broker is the primary.
pub async fn create_destinations(host: Host, plan: &Plan, state: &RunState) {
    state.setup_error.replace(Some("no broker responded".into()));
    for (attempt, broker) in (1..=plan.machines().brokers).cycle().enumerate() {
        if broker == 1 {
            host.sleep(RETRY_BACKOFF).await;
        }
        let container_id = format!("{}.{attempt}", process_id(&host));
        let config = Config { container_id, credentials: credentials(plan), ..Config::default() };
        match create_on(&host, plan, broker, config).await {
            Ok(cause) => {
                state.setup_error.take();
                return state.topics_ready.set(Some(cause));
            }
            Err(error) if error.is_link_error() => {
                state.setup_error.replace(Some(format!("broker-{broker} refused a queue or topic: {error}")));
                return;
            }
            Err(error) => {
                _ = state.setup_error.replace(Some(format!("no broker is the primary; broker-{broker}: {error}")))
            }
        }
    }
}

/// Returns the event of the last response.
async fn create_on(host: &Host, plan: &Plan, broker: u32, config: Config) -> Result<EventId, Error> {
    let queueing = plan.queueing();
    let connection = Connection::open(host, address(broker), config, CONNECT_TIMEOUT, host.started()).await?;
    let topics = queueing.exchanges.iter().map(|topic| topic_address(&topic.name));
    let queues = queueing.queues.iter().filter(|queue| queue.owner.is_none()).map(|queue| queue_address(&queue.name));
    let mut cause = connection.opened();
    for address in topics.chain(queues) {
        cause = connection.sender(&address, Target::from(address.as_str()), cause).await?.attached();
    }
    Ok(connection.close(cause).await.cause)
}

//! The low-level consumer, which is polled with a blocking call.

use std::rc::Rc;

use send_wrapper::SendWrapper;

use super::inner::{ConsumerEvent, ConsumerInner};
use super::{Consumer, ConsumerContext, DefaultConsumerContext, Rebalance};
use crate::simulated::blocking::block_on;
use crate::simulated::client::Client;
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::KafkaResult;
use crate::simulated::message::BorrowedMessage;
use crate::simulated::node;
use crate::simulated::util::Timeout;

/// A low-level consumer. Call [`BaseConsumer::poll`] regularly to receive records and run callbacks.
pub struct BaseConsumer<C: ConsumerContext + 'static = DefaultConsumerContext> {
    client: Client<C>,
    inner: SendWrapper<Rc<ConsumerInner>>,
}

impl FromClientConfig for BaseConsumer {
    fn from_config(config: &ClientConfig) -> KafkaResult<BaseConsumer> {
        BaseConsumer::from_config_and_context(config, DefaultConsumerContext)
    }
}

impl<C: ConsumerContext + 'static> FromClientConfigAndContext<C> for BaseConsumer<C> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<BaseConsumer<C>> {
        let (client, inner) = (Client::new(config, context)?, SendWrapper::new(ConsumerInner::new(config)?));
        Ok(BaseConsumer { client, inner })
    }
}

impl<C: ConsumerContext + 'static> BaseConsumer<C> {
    pub(super) fn base_client(&self) -> &Client<C> {
        &self.client
    }

    pub(in crate::simulated) fn inner(&self) -> &Rc<ConsumerInner> {
        &self.inner
    }

    /// Returns the next record or error, or `None` if nothing arrives within `timeout`. Blocks.
    pub fn poll<T: Into<Timeout>>(&self, timeout: T) -> Option<KafkaResult<BorrowedMessage<'_>>> {
        block_on(node::host().timeout(timeout.into().duration(), self.next())).ok()
    }

    /// Returns an endless iterator that polls without a timeout.
    pub fn iter(&self) -> Iter<'_, C> {
        Iter(self)
    }

    /// Waits for the next record or error, and runs the context's callbacks meanwhile.
    pub(super) async fn next(&self) -> KafkaResult<BorrowedMessage<'_>> {
        loop {
            match self.inner.next().await {
                ConsumerEvent::Record(record) => return Ok(BorrowedMessage::polled(record)),
                ConsumerEvent::Error(error) => return Err(error),
                ConsumerEvent::Committed(result, offsets) => self.client.context().commit_callback(result, &offsets),
                ConsumerEvent::Assign(partitions) => {
                    let rebalance = Rebalance::Assign(&partitions);
                    self.client.context().pre_rebalance(self, &rebalance);
                    self.client.context().post_rebalance(self, &rebalance);
                }
                ConsumerEvent::Revoke(partitions) => {
                    let rebalance = Rebalance::Revoke(&partitions);
                    self.client.context().pre_rebalance(self, &rebalance);
                    self.inner.commit_revoked(&partitions).await;
                    self.client.context().post_rebalance(self, &rebalance);
                }
            }
        }
    }
}

impl<C: ConsumerContext + 'static> Consumer<C> for BaseConsumer<C> {
    fn base(&self) -> &BaseConsumer<C> {
        self
    }
}

impl<C: ConsumerContext + 'static> Drop for BaseConsumer<C> {
    fn drop(&mut self) {
        self.inner.close();
    }
}

/// The endless, blocking iterator returned by [`BaseConsumer::iter`].
pub struct Iter<'a, C: ConsumerContext + 'static>(&'a BaseConsumer<C>);

impl<'a, C: ConsumerContext + 'static> Iterator for Iter<'a, C> {
    type Item = KafkaResult<BorrowedMessage<'a>>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(polled) = self.0.poll(Timeout::Never) {
                return Some(polled);
            }
        }
    }
}

impl<'a, C: ConsumerContext + 'static> IntoIterator for &'a BaseConsumer<C> {
    type Item = KafkaResult<BorrowedMessage<'a>>;
    type IntoIter = Iter<'a, C>;

    fn into_iter(self) -> Iter<'a, C> {
        self.iter()
    }
}

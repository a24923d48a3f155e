//! The consumer that is polled.

use std::rc::Rc;

use send_wrapper::SendWrapper;

use super::inner::{News, Reading};
use super::{Consumer, ConsumerContext, DefaultConsumerContext, Rebalance};
use crate::simulated::blocking::wait;
use crate::simulated::client::Client;
use crate::simulated::config::{ClientConfig, FromClientConfig, FromClientConfigAndContext};
use crate::simulated::error::KafkaResult;
use crate::simulated::message::BorrowedMessage;
use crate::simulated::node;
use crate::simulated::util::Timeout;

/// A consumer that is polled.
pub struct BaseConsumer<C: ConsumerContext + 'static = DefaultConsumerContext> {
    client: Client<C>,
    reading: SendWrapper<Rc<Reading>>,
}

impl FromClientConfig for BaseConsumer {
    fn from_config(config: &ClientConfig) -> KafkaResult<BaseConsumer> {
        BaseConsumer::from_config_and_context(config, DefaultConsumerContext)
    }
}

impl<C: ConsumerContext + 'static> FromClientConfigAndContext<C> for BaseConsumer<C> {
    fn from_config_and_context(config: &ClientConfig, context: C) -> KafkaResult<BaseConsumer<C>> {
        let (client, reading) = (Client::new(config, context)?, SendWrapper::new(Reading::new(config)?));
        Ok(BaseConsumer { client, reading })
    }
}

impl<C: ConsumerContext + 'static> BaseConsumer<C> {
    pub(super) fn own_client(&self) -> &Client<C> {
        &self.client
    }

    pub(in crate::simulated) fn reading(&self) -> &Rc<Reading> {
        &self.reading
    }

    /// The next record; waits up to `timeout` for it. Blocks.
    pub fn poll<T: Into<Timeout>>(&self, timeout: T) -> Option<KafkaResult<BorrowedMessage<'_>>> {
        wait(node::host().timeout(timeout.into().duration(), self.next())).ok()
    }

    /// Polls for ever.
    pub fn iter(&self) -> Iter<'_, C> {
        Iter(self)
    }

    /// The next record, or what is wrong.
    pub(super) async fn next(&self) -> KafkaResult<BorrowedMessage<'_>> {
        loop {
            match self.reading.next().await {
                News::Record(record) => return Ok(BorrowedMessage::polled(record)),
                News::Error(error) => return Err(error),
                News::Committed(result, offsets) => self.client.context().commit_callback(result, &offsets),
                News::Gets(partitions) => {
                    let rebalance = Rebalance::Assign(&partitions);
                    self.client.context().pre_rebalance(self, &rebalance);
                    self.client.context().post_rebalance(self, &rebalance);
                }
                News::GivesUp(partitions) => {
                    let rebalance = Rebalance::Revoke(&partitions);
                    self.client.context().pre_rebalance(self, &rebalance);
                    self.reading.commit_before_giving_up(&partitions).await;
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
        self.reading.close();
    }
}

/// Polls for ever.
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

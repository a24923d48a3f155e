//! A publisher and a consumer that reconnect, like the clients with which the real broker was measured.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::time::Duration;

use amqp_client::{Config, Error, Event, Message, Outcome};

use crate::support::{Cluster, ROOT, named, number, persistent};

#[derive(Default)]
pub struct Load {
    is_stopped: Cell<bool>,
    sent: Cell<u32>,
    /// The time and the number of each accepted message.
    accepted: RefCell<Vec<(f64, u32)>>,
    /// The time, the number and the delivery count of each delivery.
    received: RefCell<Vec<(f64, u32, u32)>>,
    /// The errors with which connections have ended.
    pub errors: RefCell<Vec<String>>,
}

impl Load {
    /// Sends a message to `q` every `interval` seconds, and returns after 4 s.
    pub async fn start(cluster: &Cluster, interval: f64, idle_seconds: Option<u64>) -> Rc<Load> {
        let load = Rc::new(Load::default());
        let config = Config { idle_timeout: idle_seconds.map(Duration::from_secs), ..named("") };
        for is_publisher in [true, false] {
            let (cluster, load, config) = (cluster.clone(), load.clone(), config.clone());
            cluster.client.clone().spawn("load", async move {
                while let Err(error) = match is_publisher {
                    true => load.publish(&cluster, config.clone(), interval).await,
                    false => load.consume(&cluster, config.clone()).await,
                } {
                    load.errors.borrow_mut().push(error.to_string());
                }
            });
        }
        cluster.sleep(4.0).await;
        load
    }

    async fn publish(&self, cluster: &Cluster, config: Config, interval: f64) -> Result<(), Error> {
        let sender = cluster.connect_with(config).await.sender("out", "q".into(), ROOT).await?;
        while !self.is_stopped.get() {
            let number = self.sent.replace(self.sent.get() + 1);
            sender.send(ROOT, &Message::new(persistent(number))).await?;
            if let Some(Outcome::Accepted(_)) = sender.next().await?.0.outcome {
                self.accepted.borrow_mut().push((cluster.now(), number));
            }
            cluster.sleep(interval).await;
        }
        Ok(())
    }

    async fn consume(&self, cluster: &Cluster, config: Config) -> Result<(), Error> {
        let receiver = cluster.connect_with(config).await.receiver("in", "q".into(), ROOT).await?;
        loop {
            receiver.set_credit(ROOT, 10);
            if let (Event::Delivery(it), _) = receiver.next().await? {
                self.received.borrow_mut().push((
                    cluster.now(),
                    number(&it.message),
                    it.message.header().delivery_count,
                ));
                receiver.accept(ROOT, it.id);
            }
        }
    }

    /// Stops the publisher after `seconds`. Asserts that it worked at the end, that no accepted message is lost, and that first
    /// deliveries are in order. Returns the delivery counts of the repeated deliveries.
    pub async fn assert_nothing_lost(&self, cluster: &Cluster, seconds: f64) -> Vec<u32> {
        cluster.sleep(seconds).await;
        self.is_stopped.set(true);
        assert!(
            self.accepted.borrow().last().is_some_and(|(at, _)| *at > cluster.now() - 3.0),
            "the publisher is stuck"
        );
        cluster.sleep(1.0).await;
        let (mut seen, mut repeated) = (BTreeSet::new(), Vec::new());
        for &(_, number, count) in self.received.borrow().iter() {
            if !seen.insert(number) {
                repeated.push(count);
            }
        }
        let accepted: Vec<u32> = self.accepted.borrow().iter().map(|it| it.1).collect();
        let mut unseen: BTreeSet<u32> = accepted.iter().copied().collect();
        let first: Vec<u32> = self.received.borrow().iter().map(|it| it.1).filter(|it| unseen.remove(it)).collect();
        assert_eq!(first, accepted);
        repeated
    }

    /// Asserts that the longest times without an accepted message and without a delivery are in `seconds`.
    pub fn assert_pause(&self, seconds: RangeInclusive<f64>) {
        let longest = |times: Vec<f64>| times.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max);
        let accepted = longest(self.accepted.borrow().iter().map(|it| it.0).collect());
        let received = longest(self.received.borrow().iter().map(|it| it.0).collect());
        assert!(seconds.contains(&accepted) && seconds.contains(&received), "{accepted} s and {received} s");
    }
}

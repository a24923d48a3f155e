//! Runs the load on madsim-rdkafka: rdkafka's client API, used as most services use it, and one in-memory broker.

use std::net::SocketAddr;
use std::time::Duration;

use futures_util::StreamExt;
use madsim::net::NetSim;
use madsim::runtime::{Handle, NodeHandle, Runtime};
use madsim_rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use madsim_rdkafka::client::DefaultClientContext;
use madsim_rdkafka::consumer::StreamConsumer;
use madsim_rdkafka::producer::{BaseProducer, BaseRecord};
use madsim_rdkafka::{ClientConfig, Offset, SimBroker, TopicPartitionList};

use crate::{PRODUCERS, RECORDS, SEND_INTERVAL, VALUE};

/// Sends and reads all records; returns how many there were.
pub fn run(batch: u64) -> u64 {
    let runtime = Runtime::with_seed_and_config(1, madsim::Config::default());
    runtime.block_on(async move {
        let broker: SocketAddr = "10.0.0.1:9092".parse().expect("an address");
        NetSim::current().add_dns_record("broker", broker.ip());
        node(1).spawn(async move { SimBroker::default().serve(broker).await });
        madsim::time::sleep(Duration::from_secs(1)).await;
        node(2).spawn(create_topic()).await.expect("a topic");
        let producers = (0..PRODUCERS).map(|index| node(10 + index).spawn(produce(index as i32, batch)));
        let producers: Vec<_> = producers.collect();
        let reader = node(3).spawn(read());
        for producer in producers {
            producer.await.expect("a producer that ends");
        }
        reader.await.expect("a reader that ends")
    })
}

fn node(number: u32) -> NodeHandle {
    let address = format!("10.0.0.{number}").parse().expect("an address");
    Handle::current().create_node().ip(address).build()
}

fn settings() -> ClientConfig {
    let mut settings = ClientConfig::new();
    settings.set("bootstrap.servers", "broker:9092");
    settings
}

async fn create_topic() {
    let admin: AdminClient<DefaultClientContext> = settings().create().await.expect("an administrator");
    let topic = NewTopic::new("load", PRODUCERS as i32, TopicReplication::Fixed(1));
    admin.create_topics(&[topic], &AdminOptions::new()).await.expect("a topic");
}

async fn produce(partition: i32, batch: u64) {
    let producer: BaseProducer = settings().create().await.expect("a producer");
    let value = vec![b'x'; VALUE];
    for _ in 0..RECORDS / u64::from(PRODUCERS) / batch {
        for _ in 0..batch {
            madsim::time::sleep(SEND_INTERVAL).await;
            let record = BaseRecord::to("load").partition(partition).key("k").payload(&value);
            assert!(producer.send(record).is_ok(), "there is room for a batch");
        }
        producer.flush(None).await.expect("an answer");
    }
}

async fn read() -> u64 {
    let consumer: StreamConsumer = settings().create().await.expect("a consumer");
    let mut all = TopicPartitionList::new();
    for partition in 0..PRODUCERS {
        all.add_partition_offset("load", partition as i32, Offset::Beginning).expect("an offset");
    }
    consumer.assign(&all).expect("partitions");
    consumer.stream().take(RECORDS as usize).fold(0, async |count, _| count + 1).await
}

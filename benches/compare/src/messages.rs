//! Measures madsim's own overhead: sends batches as plain madsim messages, with a response to each and no broker.

use std::net::SocketAddr;
use std::time::Duration;

use madsim::net::Endpoint;
use madsim::runtime::{Handle, Runtime};

use crate::{PRODUCERS, RECORDS, SEND_INTERVAL, VALUE};

/// Sends all records; returns how many arrived.
pub fn run(batch: u64) -> u64 {
    let runtime = Runtime::with_seed_and_config(1, madsim::Config::default());
    runtime.block_on(async move {
        let server: SocketAddr = "10.0.0.1:1".parse().expect("an address");
        let node = |number: u32| {
            let address = format!("10.0.0.{number}").parse().expect("an address");
            Handle::current().create_node().ip(address).build()
        };
        let receiver = node(1).spawn(receive(server));
        madsim::time::sleep(Duration::from_secs(1)).await;
        for index in 0..PRODUCERS {
            node(10 + index).spawn(send(server, batch));
        }
        receiver.await.expect("a receiver that ends")
    })
}

async fn receive(address: SocketAddr) -> u64 {
    let endpoint = Endpoint::bind(address).await.expect("a socket");
    let mut count = 0;
    while count < RECORDS {
        let (batch, from) = endpoint.recv_from_raw(1).await.expect("a message");
        count += batch.downcast::<Vec<Vec<u8>>>().expect("a batch").len() as u64;
        endpoint.send_to_raw(from, 2, Box::new(())).await.expect("an answer");
    }
    count
}

async fn send(server: SocketAddr, batch: u64) {
    let endpoint = Endpoint::bind("0.0.0.0:0").await.expect("a socket");
    for _ in 0..RECORDS / u64::from(PRODUCERS) / batch {
        let mut records = Vec::new();
        for _ in 0..batch {
            madsim::time::sleep(SEND_INTERVAL).await;
            records.push(vec![b'x'; VALUE]);
        }
        endpoint.send_to_raw(server, 1, Box::new(records)).await.expect("a sent message");
        endpoint.recv_from_raw(2).await.expect("an answer");
    }
}

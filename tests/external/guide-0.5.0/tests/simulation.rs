// tests/simulation.rs
#[test]
fn every_order_gets_an_invoice() {
    odradek::Cluster::from_file("tests/cluster.toml")
        .service("shop", || billing::shop("localhost:9092"))
        .service("billing", || billing::billing("localhost:9092", |_| {}, odradek::sigterm()))
        .expect("each order has an invoice", odradek::at_least_once("ordered", "invoiced"))
        .seeds(0..100)
        .test();
}

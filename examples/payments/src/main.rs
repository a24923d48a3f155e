//! The production binary. Signals and the environment stay here, outside the simulated code.

#[cfg(not(madsim))]
#[tokio::main]
async fn main() -> anyhow::Result<()> {
    use payments::{checkout, worker};
    use tokio::signal::unix::{SignalKind, signal};

    let brokers = std::env::var("KAFKA_BROKERS").unwrap_or_else(|_| "localhost:9092".into());
    if std::env::args().nth(1).as_deref() == Some("checkout") {
        return checkout::run(&brokers).await;
    }
    let mut sigterm = signal(SignalKind::terminate())?;
    let stop = async move { sigterm.recv().await.unwrap_or_default() };
    worker::run(worker::Config { brokers, store_early: false }, Default::default(), stop).await
}

#[cfg(madsim)]
fn main() {
    panic!("this build is for simulated tests: build without `--cfg madsim`");
}

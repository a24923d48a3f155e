// src/main.rs
#[cfg(not(madsim))]
#[tokio::main]
async fn main() -> anyhow::Result<()> {
    use tokio::signal::unix::{SignalKind, signal};

    let setting = |name: &str, default: &str| std::env::var(name).unwrap_or_else(|_| default.into());
    let brokers = setting("KAFKA_BROKERS", "localhost:9092");
    let listener = tokio::net::TcpListener::bind(setting("HTTP_ADDRESS", "127.0.0.1:8080")).await?;
    let health = axum::Router::new().route("/health", axum::routing::get(|| async { "ok" }));
    let mut sigterm = signal(SignalKind::terminate())?;
    let stop = async move { sigterm.recv().await.unwrap_or_default() };
    tokio::select! {
        result = axum::serve(listener, health) => Ok(result?),
        result = billing::shop(&brokers) => result,
        result = billing::billing(&brokers, |order| println!("invoice for {order}"), stop) => result,
    }
}

#[cfg(madsim)]
fn main() {
    panic!("this build is for simulated tests: build without `--cfg madsim`");
}

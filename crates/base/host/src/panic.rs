//! Catches panics together with their message and source location, so that they can be reported as failures.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::future::Future;
use std::panic::{self, AssertUnwindSafe};
use std::pin::Pin;
use std::sync::Once;
use std::task::{Context, Poll};

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static LOCATION: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Installs a panic hook that captures panics inside [`catch`] instead of printing them. With `RUST_BACKTRACE` they are
/// printed too.
pub(crate) fn install_hook() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let backtrace = std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0");
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if CATCHING.get() {
                let location = info.location().map(|location| format!("{}:{}", location.file(), location.line()));
                LOCATION.set(location);
                if !backtrace {
                    return;
                }
            }
            previous(info);
        }));
    });
}

/// Runs `work`, and returns a panic as `message at file:line`.
pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    let outer = CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    CATCHING.set(outer);
    result.map_err(message_with_location)
}

#[cold]
fn message_with_location(payload: Box<dyn Any + Send>) -> String {
    let location = LOCATION.take().unwrap_or_else(|| "an unknown place".into());
    format!("{} at {location}", message(payload.as_ref()))
}

/// Extracts the message from a panic's payload.
pub(crate) fn message(payload: &(dyn Any + Send)) -> String {
    if let Some(text) = payload.downcast_ref::<&str>() {
        (*text).into()
    } else if let Some(text) = payload.downcast_ref::<String>() {
        text.clone()
    } else {
        "a panic without a message".into()
    }
}

/// Polls a future and catches its panic, after which it must not be polled again.
pub(crate) fn catch_poll<T>(future: Pin<&mut dyn Future<Output = T>>, cx: &mut Context<'_>) -> Result<Poll<T>, String> {
    catch(|| future.poll(cx))
}

/// Extracts the file from the text of a caught panic, whose syntax is `MESSAGE at FILE:LINE`. Drops the line, which changes
/// with edits, and the path above the crate's folder, which differs between machines.
pub fn panic_file(message: &str) -> &str {
    let location = message.rsplit_once(" at ").map_or(message, |(_, location)| location);
    let file = location.rsplit_once(':').map_or(location, |(file, _)| file);
    let folder = file.rfind("/src/").and_then(|end| file[..end].rfind('/'));
    folder.map_or(file, |before| &file[before + 1..])
}

#[cfg(test)]
mod tests {
    use super::panic_file;

    #[test]
    fn panic_file_omits_the_line_and_the_path_above_the_crate() {
        for (message, file) in [
            ("index out of range at crates/brokers/kafka/broker/src/fetcher.rs:381", "broker/src/fetcher.rs"),
            ("stuck at 7 at /registry/src/index-1/tokio-1.4/src/task/mod.rs:9", "tokio-1.4/src/task/mod.rs"),
            ("no reason at an unknown place", "an unknown place"),
        ] {
            assert_eq!(panic_file(message), file);
        }
    }
}

//! Panics become findings: message and place are kept where the unwinding is caught.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::future::Future;
use std::panic::{self, AssertUnwindSafe};
use std::pin::Pin;
use std::sync::Once;
use std::task::{Context, Poll};

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static PLACE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// From here on panics inside of [`catch`] are kept instead of printed (with RUST_BACKTRACE they are printed too).
pub(crate) fn install_hook() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let backtrace = std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0");
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if CATCHING.get() {
                let place = info.location().map(|place| format!("{}:{}", place.file(), place.line()));
                PLACE.set(place);
                if !backtrace {
                    return;
                }
            }
            previous(info);
        }));
    });
}

/// Runs `work`; a panic comes back as `message at file:line`.
pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, String> {
    let outer = CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    CATCHING.set(outer);
    result.map_err(placed)
}

#[cold]
fn placed(payload: Box<dyn Any + Send>) -> String {
    let place = PLACE.take().unwrap_or_else(|| "an unknown place".into());
    format!("{} at {place}", message(payload.as_ref()))
}

/// A panic's message.
pub(crate) fn message(payload: &(dyn Any + Send)) -> String {
    if let Some(text) = payload.downcast_ref::<&str>() {
        (*text).into()
    } else if let Some(text) = payload.downcast_ref::<String>() {
        text.clone()
    } else {
        "a panic without a message".into()
    }
}

/// Polls a future, catching its panics; after one it must not be polled again.
pub(crate) fn catch_poll<T>(future: Pin<&mut dyn Future<Output = T>>, cx: &mut Context<'_>) -> Result<Poll<T>, String> {
    catch(|| future.poll(cx))
}

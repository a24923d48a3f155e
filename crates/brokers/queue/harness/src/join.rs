//! Runs several futures in one task.

use std::future::poll_fn;
use std::task::Poll;

use host::BoxFuture;

/// Polls the futures in their order until all have completed.
pub async fn join_all(mut futures: Vec<BoxFuture<'_, ()>>) {
    poll_fn(|cx| {
        futures.retain_mut(|future| future.as_mut().poll(cx).is_pending());
        if futures.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}

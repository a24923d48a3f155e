//! Waits for the first of two futures. The polling order is fixed, which keeps runs deterministic.

use std::future::{Future, poll_fn};
use std::pin::pin;
use std::task::Poll;

/// The output of the future that finished first.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Either<A, B> {
    /// Also returned if both futures were ready.
    Left(A),
    Right(B),
}

/// Runs both futures until one finishes, and drops the other.
pub(crate) async fn race<A: Future, B: Future>(left: A, right: B) -> Either<A::Output, B::Output> {
    let (mut left, mut right) = (pin!(left), pin!(right));
    poll_fn(|cx| {
        if let Poll::Ready(output) = left.as_mut().poll(cx) {
            return Poll::Ready(Either::Left(output));
        }
        right.as_mut().poll(cx).map(Either::Right)
    })
    .await
}

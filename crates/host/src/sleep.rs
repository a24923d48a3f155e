//! The future of [`crate::Host::sleep_until`]. Nearly every task holds one, so it is small.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use crate::real::RealHost;
use crate::{Later, Time, sim};

pub(crate) enum Sleep<'a> {
    Simulated(sim::Sleep<'a>),
    Real(Later<'a, ()>),
}

/// Boxed, since tokio's timer is several times as large.
pub(crate) fn really(host: &RealHost, at: Time) -> Later<'_, ()> {
    Box::pin(host.sleep_until(at))
}

impl Future for Sleep<'_> {
    type Output = ();

    #[inline]
    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        match self.get_mut() {
            Sleep::Simulated(sleep) => sleep.poll(cx),
            Sleep::Real(sleep) => sleep.as_mut().poll(cx),
        }
    }
}

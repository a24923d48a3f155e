//! Defines the future of [`crate::Host::sleep_until`], which is kept small because nearly every task holds one.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use crate::real::RealHost;
use crate::{BoxFuture, Time, sim};

pub(crate) enum Sleep<'a> {
    Simulated(sim::Sleep<'a>),
    Real(BoxFuture<'a, ()>),
}

/// Boxes the real sleep, because tokio's timer is several times larger than the simulated one.
pub(crate) fn boxed_real_sleep(host: &RealHost, at: Time) -> BoxFuture<'_, ()> {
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

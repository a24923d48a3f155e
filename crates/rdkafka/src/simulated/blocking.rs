//! Implements blocking calls in the single-threaded simulation. A task that may block runs as a coroutine with its own
//! stack. A blocking call suspends the coroutine until the task is woken, so the rest of the cluster keeps running.

use std::cell::RefCell;
use std::pin::{Pin, pin};
use std::ptr::NonNull;
use std::task::{Context, Poll, Waker};

use corosensei::stack::DefaultStack;
use corosensei::{Coroutine, CoroutineResult, Yielder};
use send_wrapper::SendWrapper;

/// The maximum size of a coroutine's stack, in bytes. Only the used part takes memory.
const STACK_SIZE: usize = 8 << 20;

type YielderPtr = NonNull<Yielder<Waker, ()>>;

thread_local! {
    /// The running coroutine's yielder and its task's waker. `None` outside a coroutine.
    static CURRENT: RefCell<Option<(YielderPtr, Waker)>> = const { RefCell::new(None) };
}

/// Wraps the future of a spawned task so that it can make blocking calls, such as `flush` or `BaseConsumer::poll`. A
/// service's main task does not need this.
pub fn blocking<T: 'static>(future: impl Future<Output = T> + 'static) -> impl Future<Output = T> + Send {
    let stack = DefaultStack::new(STACK_SIZE).expect("there is room for a stack");
    // The future may be too large to move onto the coroutine's stack.
    let future = Box::pin(future);
    let coroutine = Coroutine::with_stack(stack, move |yielder: &Yielder<Waker, ()>, mut waker: Waker| {
        let yielder = NonNull::from(yielder);
        let mut future = future;
        loop {
            CURRENT.set(Some((yielder, waker.clone())));
            if let Poll::Ready(value) = future.as_mut().poll(&mut Context::from_waker(&waker)) {
                return value;
            }
            waker = yield_to_executor(yielder);
        }
    });
    SendWrapper::new(CoroutineFuture { coroutine })
}

struct CoroutineFuture<T> {
    coroutine: Coroutine<Waker, (), T>,
}

impl<T> Future for CoroutineFuture<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        let outer = CURRENT.take();
        let result = self.coroutine.resume(cx.waker().clone());
        CURRENT.set(outer);
        match result {
            CoroutineResult::Yield(()) => Poll::Pending,
            CoroutineResult::Return(value) => Poll::Ready(value),
        }
    }
}

/// Suspends the coroutine until its task is polled again, and returns the new waker.
fn yield_to_executor(yielder: YielderPtr) -> Waker {
    // SAFETY: `yielder` lives on the stack that this call runs on, because `CURRENT` holds it only while that coroutine
    // is running.
    unsafe { yielder.as_ref() }.suspend(())
}

/// Whether [`block_on`] may wait here. A destructor cannot wait while a panic or a crash unwinds the task's stack.
pub(super) fn can_block() -> bool {
    CURRENT.with_borrow(Option::is_some) && !std::thread::panicking()
}

/// Runs a future to completion from synchronous code.
///
/// # Panics
/// If the future is pending and the task is not wrapped in [`blocking`].
#[track_caller]
pub(super) fn block_on<T>(future: impl Future<Output = T>) -> T {
    let mut future = pin!(future);
    loop {
        let current = CURRENT.with_borrow(Clone::clone);
        let waker = current.as_ref().map_or(Waker::noop(), |(_, waker)| waker);
        if let Poll::Ready(value) = future.as_mut().poll(&mut Context::from_waker(waker)) {
            return value;
        }
        let Some((yielder, _)) = current else {
            panic!(
                "this call blocks, which a spawned task or `spawn_blocking` may not: use \
                 `tokio::spawn(rdkafka::blocking(async move {{ ... }}))`"
            );
        };
        let waker = yield_to_executor(yielder);
        CURRENT.set(Some((yielder, waker)));
    }
}

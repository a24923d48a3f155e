//! Keeps the program's clocks, and defines the simulated time that its actions take. Computing takes none.

use std::sync::atomic::Ordering::Relaxed;

use super::sys::shared::SharedPage;
use crate::Clock;

pub const SECOND: i64 = 1_000_000_000;
/// The program's monotonic time when the caller's is 0. Some programs treat a time near 0 as "never".
pub const UPTIME_NS: i64 = 1000 * SECOND;
/// The time that one reading of the clock takes.
pub const READING_NS: i64 = 100;
/// The number of readings between two calls after which each takes [`SLOW_READING_NS`].
const CHEAP_READINGS: i64 = 4;
/// Runtimes such as .NET calibrate themselves with a loop that grows until two readings differ by more than 1 µs.
pub const SLOW_READING_NS: i64 = 1100;
/// The time that one call takes, unless it concerns only memory or files.
const CALL_NS: i64 = 1000;
/// The number of readings after which a thread yields.
const READINGS_PER_TURN: i64 = 200;
/// The ids of the clocks that show the wall time, as a bit mask.
pub const WALL_CLOCKS: u32 = 1 << libc::CLOCK_REALTIME
    | 1 << libc::CLOCK_REALTIME_COARSE
    | 1 << libc::CLOCK_REALTIME_ALARM
    | 1 << libc::CLOCK_TAI;

/// The time of a call for a thread that seems to be busy-waiting. It doubles with each level, up to about 1 ms.
pub fn call_time(level: u32) -> i64 {
    CALL_NS << level.min(10)
}

/// The clocks of all processes of a program, in nanoseconds.
pub struct SimulatedClock(pub SharedPage);

impl SimulatedClock {
    /// The monotonic time.
    pub fn now(&self) -> i64 {
        self.0.now.load(Relaxed)
    }

    /// The time of the clock with this id, minus the monotonic time. Clocks of CPU time show the monotonic time.
    pub fn offset(&self, clock_id: i32) -> i64 {
        let is_wall = (0..32).contains(&clock_id) && WALL_CLOCKS >> clock_id & 1 == 1;
        if is_wall { self.0.wall_offset.load(Relaxed) } else { 0 }
    }

    pub fn read(&self, clock_id: i32) -> i64 {
        self.now() + self.offset(clock_id)
    }

    pub fn advance(&self, by_ns: i64) {
        self.0.now.store(self.now() + by_ns, Relaxed);
    }

    /// Follows the caller's clocks, but never turns the monotonic clock back. Returns whether the wall clock has jumped.
    pub fn set(&self, clock: Clock) -> bool {
        self.0.now.store(self.now().max(clock.now_ns as i64 + UPTIME_NS), Relaxed);
        let offset = clock.wall_offset_ns - UPTIME_NS;
        self.0.wall_offset.swap(offset, Relaxed) != offset
    }

    pub fn allow_cheap_readings(&self) {
        self.0.cheap_readings_left.store(CHEAP_READINGS, Relaxed);
    }

    /// Allows the next thread its readings.
    pub fn begin_turn(&self) {
        self.0.readings_left.store(READINGS_PER_TURN, Relaxed);
    }
}

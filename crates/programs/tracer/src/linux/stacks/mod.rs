//! Makes the runtime of a process list its stacks. That disturbs or ends the process, so the program does not go on.
//!
//! Go and Java do so on a signal. In Python and Node.js, a thread is made to call functions that the runtime exports.

mod native;
mod symbols;

use std::io;

pub use self::native::function_names;
use self::symbols::Symbols;
use super::LiveProgram;
use super::clock::UPTIME_NS;
use super::layout::RETURN_STUB;
use super::memory::words;
use super::thread::{Id, State, Thread};
use crate::{Next, Output, Runtime, StackDump};

/// The simulated time in which the other threads reach the calls where they wait for an action.
const SETTLE_NS: i64 = 20_000_000;
/// The simulated time that a runtime gets for its stacks.
const DUMP_NS: i64 = 500_000_000;
/// The distance from a thread's stack pointer to a called function's stack. A text argument is in between, below the red zone.
const STACK_GAP: u64 = 8 << 10;

const PYTHON_SCRIPT: &str = concat!(include_str!("dump.py"), "\0");
const PYTHON_LOCK: &str = "PyGILState_Ensure";
const PYTHON_RUN: &str = "PyRun_SimpleString";
const JAVA_START: &str = "JNI_CreateJavaVM";
/// `v8::Isolate::GetCurrent()`.
const NODE_ISOLATE: &str = "_ZN2v87Isolate10GetCurrentEv";
/// `v8::Message::PrintCurrentStackTrace(Isolate*, std::ostream&)`.
const NODE_PRINT: &str = "_ZN2v87Message22PrintCurrentStackTraceEPNS_7IsolateERSo";
/// `std::cerr`.
const STANDARD_ERROR: &str = "_ZSt4cerr";

impl LiveProgram {
    /// A process that fails to list its stacks has an empty text.
    pub(super) fn dump_stacks(&mut self, is_at_action: bool) -> Vec<StackDump> {
        let acting = self.threads.get(&self.last_thread).filter(|_| is_at_action).map(|thread| thread.process);
        if acting.is_some() {
            self.thread(self.last_thread).state = State::Held;
            _ = self.run_alone(SETTLE_NS, |_| false);
        }
        // Go's dump ends its process, and the end of the first process ends all others.
        let living = self.processes.iter().rev().filter(|(_, process)| process.exit.is_none());
        let processes: Vec<Id> = living.map(|(id, _)| *id).filter(|id| acting.is_none_or(|it| it == *id)).collect();
        processes.into_iter().filter_map(|process| self.dump_process(process)).collect()
    }

    fn dump_process(&mut self, process: Id) -> Option<StackDump> {
        let names = [PYTHON_LOCK, PYTHON_RUN, JAVA_START, NODE_ISOLATE, NODE_PRINT, STANDARD_ERROR];
        let symbols = Symbols::find(self.processes.get(&process)?.leader, &names).ok()?;
        self.outputs.clear();
        let (runtime, _result) = if symbols.get(JAVA_START).is_ok() {
            (Runtime::Java, self.dump_by_signal(process, libc::SIGQUIT))
        } else if symbols.get(PYTHON_RUN).is_ok() {
            (Runtime::Python, self.dump_python(process, &symbols))
        } else if symbols.get(NODE_ISOLATE).is_ok() {
            (Runtime::Node, self.dump_node(process, &symbols))
        } else if symbols.is_go {
            // Servers often handle SIGQUIT themselves.
            (Runtime::Go, self.dump_by_signal(process, libc::SIGABRT))
        } else {
            return None;
        };
        let printed =
            self.outputs.drain(..).filter_map(|it| if let Output::Printed(_, text) = it { Some(text) } else { None });
        Some(StackDump { runtime, text: String::from_utf8_lossy(&printed.flatten().collect::<Vec<u8>>()).into_owned() })
    }

    fn dump_by_signal(&mut self, process: Id, signal: i32) -> io::Result<()> {
        let accepts = |thread: &Thread| thread.tracee.signal_mask().is_ok_and(|mask| mask & 1 << (signal - 1) == 0);
        let id = self.find_thread(process, |thread| !matches!(thread.state, State::Held) && accepts(thread))?;
        self.signal_thread(id, signal)?;
        self.run_alone(DUMP_NS, |_| false)
    }

    fn dump_python(&mut self, process: Id, symbols: &Symbols) -> io::Result<()> {
        // A thread that waits in a call holds no lock of the interpreter or of the allocator.
        let held = self.find_thread(process, |thread| matches!(thread.state, State::Held));
        let is_held = held.is_ok();
        let id = held.or_else(|_| self.find_thread(process, |thread| matches!(thread.state, State::Waiting(_))))?;
        self.call_function(id, symbols.get(PYTHON_LOCK)?, [0, 0])?;
        let script = format!("_odradek_is_held = {}\n{PYTHON_SCRIPT}", u8::from(is_held));
        let Thread { tracee, registers, .. } = self.thread(id);
        let address = registers.stack_pointer() - STACK_GAP / 2;
        tracee.write(address, script.as_bytes())?;
        self.call_function(id, symbols.get(PYTHON_RUN)?, [address, 0]).map(drop)
    }

    /// Only a thread that is held at an action runs any JavaScript.
    fn dump_node(&mut self, process: Id, symbols: &Symbols) -> io::Result<()> {
        let id = self.find_thread(process, |thread| matches!(thread.state, State::Held))?;
        match self.call_function(id, symbols.get(NODE_ISOLATE)?, [0, 0])? {
            0 => Ok(()),
            isolate => {
                self.call_function(id, symbols.get(NODE_PRINT)?, [isolate, symbols.get(STANDARD_ERROR)?]).map(drop)
            }
        }
    }

    fn find_thread(&self, process: Id, is_match: impl Fn(&Thread) -> bool) -> io::Result<Id> {
        let found = self.threads.iter().find(|(_, thread)| thread.process == process && is_match(thread));
        found.map(|(id, _)| *id).ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    /// Lets a stopped thread call a C function, while the others run too. Returns the function's result. The thread stays held.
    fn call_function(&mut self, id: Id, function: u64, arguments: [u64; 2]) -> io::Result<u64> {
        let thread = self.thread(id);
        let stack = (thread.registers.stack_pointer() - STACK_GAP) & !15;
        thread.tracee.write(stack, &words(&[RETURN_STUB; 2]))?;
        thread.complete(0);
        thread.registers.enter_function(function, arguments, stack, RETURN_STUB);
        let result = |program: &LiveProgram| {
            let returned = program.threads.get(&id).filter(|thread| matches!(thread.state, State::Held));
            returned.map(|thread| thread.registers.injected_result() as u64)
        };
        self.run_alone(DUMP_NS, |program| result(program).is_some())?;
        result(self).ok_or_else(|| io::ErrorKind::TimedOut.into())
    }

    /// Runs the program without inputs until it is done, can only wait for an input, or has used this simulated time.
    fn run_alone(&mut self, duration_ns: i64, is_done: impl Fn(&LiveProgram) -> bool) -> io::Result<()> {
        let end = self.clock.now() + duration_ns;
        while !is_done(self) && self.clock.now() < end {
            let next = self.run_threads(&mut None);
            self.watchdog.end_turn();
            let Next::At(deadline) = next? else { break };
            self.clock.advance(((deadline as i64).saturating_add(UPTIME_NS).min(end) - self.clock.now()).max(0));
        }
        Ok(())
    }
}

//! Names the functions on the stack of a stopped thread, without the help of its runtime and without disturbing it.

use super::symbols::function_at;
use crate::linux::sys::tracee::Tracee;

const MAX_FRAMES: usize = 6;

/// The innermost function and its callers, as far as they have frame pointers and symbols. Empty for generated or stripped code.
pub fn function_names(thread: Tracee) -> Vec<String> {
    let (Ok(registers), Ok(mappings)) = (thread.registers(), thread.mappings()) else { return Vec::new() };
    let mut names = Vec::new();
    let mut address = registers.instruction_pointer();
    let mut frame = registers.frame_pointer();
    let mut lowest_frame = registers.stack_pointer();
    while names.len() < MAX_FRAMES
        && let Some(name) = function_at(&mappings, address)
    {
        names.push(name);
        // A frame begins with the caller's frame pointer and the return address.
        let Ok([outer_frame, return_address]) = thread.read_words(frame) else { break };
        if frame < lowest_frame {
            break;
        }
        // The instruction after a call may belong to the next function.
        address = return_address.wrapping_sub(1);
        lowest_frame = frame + 1;
        frame = outer_frame;
    }
    names
}

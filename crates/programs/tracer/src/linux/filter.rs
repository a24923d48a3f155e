//! Builds the seccomp filter from the table of system calls.

use libc::sock_filter;

use super::arch::{AUDIT_ARCHITECTURE, call_number};
use super::calls::table::{Filter, ROWS};

/// Offsets in `struct seccomp_data`.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const ARGUMENTS: u32 = 16;

const fn instruction(code: u32, k: u32, jt: u8, jf: u8) -> sock_filter {
    sock_filter { code: code as u16, jt, jf, k }
}

const fn load(offset: u32) -> sock_filter {
    instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, offset, 0, 0)
}

const fn finish(action: u32) -> sock_filter {
    instruction(libc::BPF_RET | libc::BPF_K, action, 0, 0)
}

const ALLOW: sock_filter = finish(libc::SECCOMP_RET_ALLOW);
const STOP: sock_filter = finish(libc::SECCOMP_RET_TRACE);

/// Ends with `action` if the argument with this index has the flag.
fn if_flag(index: u32, flag: i32, action: sock_filter) -> [sock_filter; 3] {
    [load(ARGUMENTS + 8 * index), instruction(libc::BPF_JMP | libc::BPF_JSET | libc::BPF_K, flag as u32, 0, 1), action]
}

/// With `stops_at_code`, the filter also stops at each mapping of code.
pub fn filter(has_simulated_user: bool, stops_at_code: bool) -> Vec<sock_filter> {
    let if_equal = |value, jt, jf| instruction(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, value, jt, jf);
    // The calls of 32-bit code have other numbers.
    let mut program = vec![
        load(ARCHITECTURE),
        if_equal(AUDIT_ARCHITECTURE, 1, 0),
        finish(libc::SECCOMP_RET_KILL_PROCESS),
        load(NUMBER),
    ];
    for row in ROWS {
        let decision = match row.filter {
            Filter::Stop => continue,
            Filter::AllowForRealUser if has_simulated_user => continue,
            Filter::Allow | Filter::AllowForRealUser => vec![ALLOW],
            Filter::AllowWithFlag(index, flag) => [&if_flag(index, flag, ALLOW)[..], &[STOP]].concat(),
            Filter::AllowFixedMapping => {
                let code = if_flag(2, if stops_at_code { libc::PROT_EXEC } else { 0 }, STOP);
                // The disk's model must know of every shared mapping, even one at a fixed address.
                [&code[..], &if_flag(3, libc::MAP_SHARED, STOP), &if_flag(3, libc::MAP_FIXED, ALLOW), &[STOP]].concat()
            }
            Filter::Refuse => vec![finish(libc::SECCOMP_RET_ERRNO | libc::ENOSYS as u32)],
        };
        for number in row.names.iter().copied().filter_map(call_number) {
            program.push(if_equal(number as u32, 0, decision.len() as u8));
            program.extend(&decision);
        }
    }
    program.push(STOP);
    program
}

//! Decides whether the exits of one node's program are a crash loop.
//!
//! Many services exit when they lose their broker, and rely on a restart. So exits count against a program only if no fault
//! can explain them.

const SECOND: u64 = 1_000_000_000;
/// A process that ran for this long, in nanoseconds, begins a new series of exits.
const STABLE_NS: u64 = 60 * SECOND;
/// The time after the healing of all faults for which exits may still be their effect, in nanoseconds.
const RECOVERY_NS: u64 = 10 * SECOND;
/// The number of exits that are a crash loop if the program never used the network, or if they follow the last fault.
const FEW_EXITS: usize = 3;
/// The number of exits that are a crash loop in a run that has had no fault.
const MANY_EXITS: usize = 5;

/// The start and the end of each process in the current series of unrequested exits, in nanoseconds.
#[derive(Default)]
pub struct Exits(Vec<(u64, u64)>);

impl Exits {
    /// Notes the start and the exit of a process, in nanoseconds.
    pub fn add(&mut self, started: u64, ended: u64) {
        if ended - started >= STABLE_NS {
            self.0.clear();
        }
        self.0.push((started, ended));
    }

    /// The number of exits since a process last ran for long.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Whether the exits so far are a crash loop, whatever follows.
    pub fn is_loop(&self, has_used_network: bool, has_had_faults: bool) -> bool {
        if has_used_network { !has_had_faults && self.count() >= MANY_EXITS } else { self.count() >= FEW_EXITS }
    }

    /// Whether the program, whose current process has run for `uptime`, kept exiting after all faults were healed at `healed`.
    pub fn has_not_recovered(&self, healed: u64, uptime: u64) -> bool {
        let Some(last) = self.0.last_chunk::<FEW_EXITS>() else { return false };
        let longest = last.iter().map(|(started, ended)| ended - started).max().unwrap_or(0);
        last[0].0 >= healed && last[FEW_EXITS - 1].1 >= healed + RECOVERY_NS && uptime <= longest + SECOND
    }
}

/// The time before a restart after so many exits in a row, in nanoseconds. `usual` doubles with each exit beyond the first few.
pub fn restart_delay(exits: u32, usual: u64, limit: u64) -> u64 {
    usual.saturating_mul(2u64.saturating_pow(exits.saturating_sub(FEW_EXITS as u32))).min(limit.max(usual))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The exits of processes that start at these seconds, and run for one.
    fn exits(starts: &[u64]) -> Exits {
        Exits(starts.iter().map(|start| (start * SECOND, (start + 1) * SECOND)).collect())
    }

    #[test]
    fn exits_after_a_fault_are_no_loop_unless_the_program_never_used_the_network() {
        let (three, five) = (exits(&[0, 3, 6]), exits(&[0, 3, 6, 9, 12]));
        assert!(three.is_loop(false, true) && five.is_loop(true, false));
        assert!(!three.is_loop(true, false) && !five.is_loop(true, true) && !exits(&[0, 3]).is_loop(false, false));
    }

    #[test]
    fn the_delay_of_a_restart_doubles_from_the_fourth_exit_up_to_the_limit() {
        assert_eq!([1, 3, 4, 5, 8, 99].map(|exits| restart_delay(exits, 2, 60)), [2, 2, 4, 8, 60, 60]);
    }

    #[test]
    fn a_long_run_of_one_process_begins_a_new_series() {
        let mut exits = exits(&[0, 3, 6, 9]);
        exits.add(12 * SECOND, 80 * SECOND);
        assert_eq!(exits.count(), 1);
    }

    #[test]
    fn a_program_that_stays_up_after_the_faults_has_recovered() {
        let healed = 100 * SECOND;
        assert!(exits(&[104, 107, 110]).has_not_recovered(healed, SECOND));
        assert!(!exits(&[104, 107, 110]).has_not_recovered(healed, 3 * SECOND));
        assert!(!exits(&[100, 103, 106]).has_not_recovered(healed, 0));
        assert!(!exits(&[90, 95, 115]).has_not_recovered(healed, 0));
    }
}

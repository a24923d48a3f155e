//! `odradek flaws`: lists the catalogue of historical flaws.

use std::io::Write;

use plan::{Flaw, System};
use runner::Status;
use runner::error::CliError;

/// Prints one line per flaw.
pub fn flaws() -> Result<Status, CliError> {
    let mut out = crate::output::listing();
    // Flaws with number 0, such as the canary, were never in Kafka.
    let historical = || plan::FLAWS.iter().filter(|flaw| flaw.number > 0);
    let implemented_count = historical().filter(|flaw| flaw.implemented).count();
    writeln!(
        out,
        "Flaws marked * can be switched on with cluster.flaws: {implemented_count} of the {} numbered ones, and those with number 0.\n",
        historical().count()
    )?;
    write_flaws(&mut out, plan::FLAWS)?;
    // The flaws above are those of the default system, which needs no key.
    for system in System::ALL.iter().filter(|system| **system != System::default()) {
        writeln!(out, "\nWith system = \"{system}\":\n")?;
        write_flaws(&mut out, system.catalogue().flaws)?;
    }
    Ok(Status::Good)
}

fn write_flaws(out: &mut dyn Write, flaws: &[Flaw]) -> std::io::Result<()> {
    for flaw in flaws {
        let mark = if flaw.implemented { "*" } else { " " };
        writeln!(out, "{mark} {:>2}  {:<36} {:<28} {}", flaw.number, flaw.name, flaw.reference, flaw.meaning)?;
    }
    Ok(())
}

//! Starts the command line of the crate `cli-ui` with the commit and the scenarios that build.rs embeds.

/// Parses the arguments of this process and runs the command.
pub fn main() -> std::process::ExitCode {
    cli_ui::main(cli_ui::Embedded {
        commit: env!("ODRADEK_COMMIT"),
        scenarios: include!(concat!(env!("OUT_DIR"), "/scenarios.rs")),
        // `guides` is a symlink, like `scenarios`.
        mistakes: include_str!("../guides/service-mistakes.md"),
        package_folder: env!("CARGO_MANIFEST_DIR"),
    })
}

//! The desktop app, as a second program of this package. So one `cargo install` builds both, and their libraries once.

fn main() -> std::process::ExitCode {
    visualizer::main()
}

//! The desktop app `odradek-visualizer`.

fn main() -> std::process::ExitCode {
    visualizer::main()
}

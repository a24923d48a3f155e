//! The network, mount and PID namespaces in which the command runs itself again.
//!
//! So the machine's own network is not touched, and no rights are needed where users may make namespaces. The inner process is the init
//! process of its PID namespace: when it exits, the kernel kills every JVM.

use std::process::{Command, ExitStatus, Stdio};

use crate::error::ConfirmError;

/// Says that this process runs inside already.
const INSIDE: &str = "ODRADEK_CONFIRM_INSIDE";

/// A folder on a tmpfs that exists only inside. The kernel frees it with the namespaces, however the command ends.
pub const MEMORY_FOLDER: &str = "/run/odradek";

/// Whether this process has namespaces of its own.
pub fn is_inside() -> bool {
    std::env::var_os(INSIDE).is_some() && std::process::id() == 1
}

/// Runs this program again with the same arguments in namespaces of its own, and returns how it ended. The inner process must exit when
/// [`wait_for_parent_exit`] returns.
///
/// # Errors
/// If a tool is missing, or the system allows no namespaces.
pub fn go_inside() -> Result<ExitStatus, ConfirmError> {
    for (tool, package) in [("unshare", "util-linux"), ("ip", "iproute2"), ("nft", "nftables")] {
        let found = Command::new("sh").args(["-c", &format!("command -v {tool}")]).output();
        if !found.is_ok_and(|output| output.status.success()) {
            return Err(ConfirmError::NoTool { tool, package });
        }
    }
    let mut spaces = vec!["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
    let user = Command::new("id").arg("-u").output().map(|output| output.stdout);
    if !user.is_ok_and(|user| user.trim_ascii() == b"0") {
        spaces.extend(["--user", "--map-root-user"]);
    }
    // `ip netns` keeps its namespaces below /run.
    let setup = format!("mount -t tmpfs odradek /run && mkdir {MEMORY_FOLDER} && ip link set lo up");
    let allowed = Command::new("unshare").args(&spaces).args(["sh", "-c", &setup]).output()?;
    if !allowed.status.success() {
        return Err(ConfirmError::NoNamespaces(String::from_utf8_lossy(&allowed.stderr).trim().to_owned()));
    }
    let mut command = Command::new("unshare");
    command.args(&spaces).args(["sh", "-c", &format!("{setup} && exec \"$0\" \"$@\"")]);
    command.arg(std::env::current_exe()?).args(std::env::args_os().skip(1)).env(INSIDE, "1");
    let mut inner = command.stdin(Stdio::piped()).spawn()?;
    // `wait` would close the pipe. It must stay open for exactly as long as this process lives.
    let _pipe = inner.stdin.take();
    Ok(inner.wait()?)
}

/// Inside, blocks until the process that called [`go_inside`] has ended, by whichever signal: the kernel then closes the pipe on standard input.
pub fn wait_for_parent_exit() {
    // A failed read also means that the pipe is gone.
    let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
}

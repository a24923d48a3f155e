//! Re-executes the command in new network, mount and PID namespaces.
//!
//! This leaves the host's network untouched, and needs no privileges where users may create namespaces. The inner
//! process is the init process of its PID namespace, so the kernel kills every other process when it exits.

use std::process::{Command, ExitStatus, Stdio};

use crate::error::ConfirmError;

/// Set in the environment of the inner process.
const INSIDE_ENV_VAR: &str = "ODRADEK_CONFIRM_INSIDE";

/// A folder on a tmpfs that exists only inside the namespaces. The kernel frees it with them, however the command ends.
pub const MEMORY_FOLDER: &str = "/run/odradek";

/// Whether this is the inner process that [`reexec_in_namespaces`] started.
pub fn is_in_namespaces() -> bool {
    std::env::var_os(INSIDE_ENV_VAR).is_some() && std::process::id() == 1
}

/// Runs this program again with the same arguments in new namespaces, and returns its exit status. The inner process
/// must exit when [`wait_for_parent_exit`] returns.
///
/// # Errors
/// If a tool is missing, or the system does not allow namespaces.
pub fn reexec_in_namespaces() -> Result<ExitStatus, ConfirmError> {
    for (tool, package) in [("unshare", "util-linux"), ("ip", "iproute2"), ("nft", "nftables")] {
        let found = Command::new("sh").args(["-c", &format!("command -v {tool}")]).output();
        if !found.is_ok_and(|output| output.status.success()) {
            return Err(ConfirmError::NoTool { tool, package });
        }
    }
    let mut flags = vec!["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
    let user = Command::new("id").arg("-u").output().map(|output| output.stdout);
    if !user.is_ok_and(|user| user.trim_ascii() == b"0") {
        flags.extend(["--user", "--map-root-user"]);
    }
    // `ip netns` keeps its namespaces below /run.
    let setup = format!("mount -t tmpfs odradek /run && mkdir {MEMORY_FOLDER} && ip link set lo up");
    let trial_run = Command::new("unshare").args(&flags).args(["sh", "-c", &setup]).output()?;
    if !trial_run.status.success() {
        return Err(ConfirmError::NoNamespaces(String::from_utf8_lossy(&trial_run.stderr).trim().to_owned()));
    }
    let mut command = Command::new("unshare");
    command.args(&flags).args(["sh", "-c", &format!("{setup} && exec \"$0\" \"$@\"")]);
    command.arg(std::env::current_exe()?).args(std::env::args_os().skip(1)).env(INSIDE_ENV_VAR, "1");
    let mut inner = command.stdin(Stdio::piped()).spawn()?;
    // `wait` would close the pipe. It must stay open for exactly as long as this process lives.
    let _pipe = inner.stdin.take();
    Ok(inner.wait()?)
}

/// Blocks the inner process until the caller of [`reexec_in_namespaces`] has ended. This works for any signal, because
/// the kernel closes the pipe on standard input.
pub fn wait_for_parent_exit() {
    // A failed read also means that the pipe is gone.
    let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
}

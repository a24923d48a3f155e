//! Decides where programs must use TLS, and makes them trust the certificate authority of the simulation.

use std::io;

use ::tls::SimulatedServer;
use harness::context::{Listener, RunContext};
use plan::Plan;
use plan::tables::security::{CA_PATH, TRUSTSTORE_PATH};
use processes::Folder;

use crate::HasPrograms;

/// The variables with which OpenSSL, Go, Python's requests, curl and Node.js find further authorities.
const CA_VARIABLES: [&str; 4] = ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"];
const JAVA_VARIABLE: &str = "JAVA_TOOL_OPTIONS";

/// The run's server, whose certificate has all host names of the run.
pub fn server(run: &RunContext) -> &SimulatedServer {
    run.programs().tls.get_or_init(|| {
        let own = ["localhost", "127.0.0.1", "::1"].map(String::from);
        let names = [&own[..], &run.directory().hosts].concat();
        SimulatedServer::new(&names).expect("the host names of a validated plan are ASCII")
    })
}

/// Writes the files that `{ca}` and `{truststore}` name.
pub fn write_authority(run: &RunContext, folder: &Folder) -> io::Result<()> {
    let identity = server(run).identity();
    folder.write_shown(CA_PATH, identity.authority_pem().as_bytes())?;
    folder.write_shown(TRUSTSTORE_PATH, &identity.truststore())
}

/// The variables that make a program trust the authority, given its own `env`, which has precedence.
pub fn trust_variables(env: impl Fn(&str) -> Option<String>) -> Vec<(&'static str, String)> {
    let java = format!("-Djavax.net.ssl.trustStore={TRUSTSTORE_PATH} {}", env(JAVA_VARIABLE).unwrap_or_default());
    let others = CA_VARIABLES.into_iter().filter(|name| env(name).is_none()).map(|name| (name, CA_PATH.to_owned()));
    others.chain([(JAVA_VARIABLE, java.trim_end().to_owned())]).collect()
}

/// Whether programs must use TLS at this listener.
pub fn is_required(plan: &Plan, listener: &Listener) -> bool {
    match plan.stub(listener.nodes[0].as_str()) {
        Some(stub) => stub.tls,
        None => listener.is_balanced && plan.machines().tls,
    }
}

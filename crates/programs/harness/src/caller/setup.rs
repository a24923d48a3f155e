//! Makes a caller's set-up requests before its first request, and again when its login has ended.

use std::rc::Rc;
use std::time::Duration;

use callers::{Request, describe_attempt};
use harness::context::RunContext;
use host::Host;
use plan::Caller;
use plan::input::Placeholders;

use super::{CallerClient, exchange};
use crate::HasPrograms;

/// The time before each set-up request.
const INTERVAL: Duration = Duration::from_millis(500);

/// Runs on the caller's first node. All its nodes share the session.
pub async fn run(host: Host, run: RunContext, client: Rc<CallerClient>) {
    // `{uuid}` has one value in all set-up requests, so that a login can name the user of a registration.
    let values = Placeholders::new(run.plan.warmup_seed(), &client.caller.name, 0, host.wall().max(0) as u64);
    let mut index = 0;
    while !run.state.stop_producing.get() {
        host.sleep(INTERVAL).await;
        if !client.needs_setup.get() || !client.may_begin(&run) {
            continue;
        }
        let result = match index < client.caller.setup.len() {
            true => send(&host, &run, &client, index, &values).await,
            false => render(&run, &client, &client.caller, &values).map(|_| client.needs_setup.set(false)),
        };
        index = (index + usize::from(result.is_ok())) % (client.caller.setup.len() + 1);
        client.history.borrow_mut().calls.setup_failure =
            result.err().map(|reason| run.programs().masker().hide(reason));
    }
}

fn render(
    run: &RunContext,
    client: &CallerClient,
    template: &Caller,
    values: &Placeholders,
) -> Result<Request, String> {
    let (url, session) =
        (template.parse_url(&run.plan).expect("the reader has checked the URL"), client.session.borrow());
    let request = Request::new(template, &url, values, &session);
    session.find_missing(&request).map_or(Ok(request), Err)
}

async fn send(
    host: &Host,
    run: &RunContext,
    client: &CallerClient,
    index: usize,
    values: &Placeholders,
) -> Result<(), String> {
    let template = &client.caller.setup[index];
    let (request, url) =
        (render(run, client, template, values)?, template.parse_url(&run.plan).map_err(|it| it.message)?);
    let attempt = async {
        let connection = exchange::connect(run, host, &url, host.started()).await?;
        exchange::send(connection, &template.method, &request, &mut host.started()).await
    };
    let attempt = host.timeout(Duration::from(client.caller.timeout), attempt).await.unwrap_or(Err("timed out"));
    let mut session = client.session.borrow_mut();
    match &attempt {
        Ok(response) if response.status < 400 => session.store(index, response),
        // A repeated registration is refused, and its first response still holds.
        Ok(_) if session.has_response(index) => {}
        _ => {
            let result = describe_attempt(&attempt);
            return Err(format!("the set-up request {} {} got {result}", template.method, request.url));
        }
    }
    Ok(())
}

//! Finds the images and the servers of a plan, before its run.

use std::path::Path;

use harness::context::RunContext;
use images::{Cache, Container};
use plan::{Plan, Program};
use sorted::Map;

use super::server;
use crate::HasPrograms;

/// The parts of a plan's programs and servers that exist before a run.
#[derive(Clone, Default)]
pub struct Prepared {
    /// By the name of the program.
    containers: Map<String, Container>,
    servers: Vec<server::Prepared>,
}

impl Prepared {
    /// Unpacks the images and creates the servers' initial data, unless they are cached. This must be called outside a simulation.
    ///
    /// # Errors
    /// The reason, and a line with `help:`.
    pub fn of(plan: &Plan) -> Result<Prepared, String> {
        let mut containers = Map::new();
        for program in plan.programs() {
            let container = container_of(program).map_err(|error| format!("service `{}`: {error}", program.service))?;
            containers.extend(container.map(|container| (program.service.clone(), container)));
        }
        Ok(Prepared { containers, servers: server::prepare(plan)? })
    }

    /// Passes everything to a run of the same plan, with the cache that its programs may use.
    pub fn install(self, run: &RunContext, cache: Option<super::Cache>, inspection: Option<stacks::Inspection>) {
        let programs = run.programs();
        _ = programs.masker.set(run.plan.masker());
        cache.into_iter().for_each(|cache| _ = programs.cache.set(cache));
        inspection.into_iter().for_each(|it| _ = programs.inspector.request.set(it));
        crate::inspection::watch_events(run);
        programs.containers.replace(self.containers);
        server::install(run, self.servers);
    }
}

/// `None` for a program without an image.
pub(super) fn container_of(program: &Program) -> Result<Option<Container>, String> {
    let Some(keys) = &program.container else { return Ok(None) };
    let get = |cache: Cache| cache.get(&keys.image, Path::new(&program.dir), keys.digest.as_deref(), &mut |_| ());
    let image = Cache::of_user().and_then(get).map_err(|error| error.to_string());
    image
        .and_then(|image| Container::new(image, program))
        .map(Some)
        .map_err(|error| format!("image `{}`: {error}", keys.image))
}

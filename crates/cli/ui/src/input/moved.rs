//! Finds the folders of a saved plan's programs after the project has moved, as from a CI machine to a laptop.

use std::path::{Path, PathBuf};

use plan::Plan;

/// If a program's folder is missing, moves all folders below the missing project into the current folder. The project is the parent
/// for which the current folder has all the files that the programs have read.
pub fn relocate(plan: &mut Plan) {
    let Some(missing) =
        plan.all_programs().map(|it| PathBuf::from(&it.dir)).find(|dir| dir.is_absolute() && !dir.exists())
    else {
        return;
    };
    let Ok(current) = std::env::current_dir() else { return };
    let moved =
        |project: &Path, dir: &str| Path::new(dir).strip_prefix(project).map_or(dir.into(), |rest| current.join(rest));
    let fits = |project: &&Path| {
        plan.all_programs().all(|program| {
            let dir = moved(project, &program.dir);
            // The names of listed folders and of paths that were only looked up have a suffix.
            dir.is_dir()
                && program.hashes.keys().filter(|name| !name.ends_with(['/', '?'])).all(|name| dir.join(name).exists())
        })
    };
    // A folder of the same name is better evidence than the current folder alone.
    let Some(project) = missing.ancestors().filter(fits).last() else { return };
    errln!(
        "note: the plan's programs were in {}; those in the current folder are used",
        state::one_line(&project.display().to_string())
    );
    plan.all_programs_mut()
        .for_each(|it| it.dir = moved(project, &it.dir).components().as_path().display().to_string());
}

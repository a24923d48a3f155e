//! Downloads jars with Maven.

use std::path::Path;
use std::process::Command;

use super::tool;

/// A jar of Maven Central.
pub(crate) struct Artifact {
    group: &'static str,
    name: &'static str,
    version: String,
}

impl Artifact {
    pub(crate) fn new(group: &'static str, name: &'static str, version: &str) -> Artifact {
        Artifact { group, name, version: version.to_owned() }
    }
}

/// Creates `folder` with the artifacts and their dependencies. The folder appears complete or not at all.
pub(super) fn download(
    artifacts: &[Artifact],
    work: &Path,
    folder: &Path,
    on_download: &dyn Fn(&str),
) -> Result<(), String> {
    let (name, program) = tool::find(&["mvn"]).ok_or(
        "mvn not found on the PATH\nhelp: install Maven (the package `maven` of most distributions), \
         or unpack a release yourself and give its folder to --original",
    )?;
    on_download(name);
    let failed = |error: std::io::Error| format!("cannot create {}: {error}", folder.display());
    std::fs::write(work.join("pom.xml"), pom(artifacts)).map_err(failed)?;
    let mut command = Command::new(program);
    command.current_dir(work).args(["--quiet", "--batch-mode", "-Dstyle.color=never"]);
    // Maven 3 only warns of a wrong checksum by default, and never verifies a file that its local repository has.
    command.args(["--strict-checksums", "-Dmaven.repo.local=repository"]);
    command.args(["dependency:copy-dependencies", "-DoutputDirectory=jars"]);
    let help = "check that the version exists, and that Maven reaches Maven Central or a mirror with intact files and checksums";
    tool::run(name, &mut command, help)?;
    std::fs::rename(work.join("jars"), folder).map_err(failed)
}

fn pom(artifacts: &[Artifact]) -> String {
    let coordinates = |group: &str, name: &str, version: &str| {
        format!("<groupId>{group}</groupId><artifactId>{name}</artifactId><version>{version}</version>")
    };
    let dependency =
        |it: &Artifact| format!("<dependency>{}</dependency>\n", coordinates(it.group, it.name, &it.version));
    format!(
        "<project xmlns=\"http://maven.apache.org/POM/4.0.0\"><modelVersion>4.0.0</modelVersion>\n\
         {}\n<dependencies>\n{}</dependencies></project>\n",
        coordinates("odradek", "release", "1"),
        artifacts.iter().map(dependency).collect::<String>()
    )
}

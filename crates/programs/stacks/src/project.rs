//! Finds the user's source files, and the frames of a stack that belong to them.

use std::fs;
use std::path::{Path, PathBuf};

use outcome::causes::SourceLine;
use plan::secrets::{Secrets, hide_secrets};
use plan::{Plan, Program};
use tracer::Runtime;

use crate::Frame;

/// The number of a project's entries that are looked at.
const MAX_ENTRIES: usize = 50_000;
/// The size from which a file is no hand-written source, in bytes.
const MAX_FILE_BYTES: u64 = 1 << 20;
/// The length at which a line is cut, in characters.
const MAX_LINE_CHARS: usize = 160;
const EXTENSIONS: &str = "py go java kt scala groovy js mjs cjs ts rs rb php cs ex c cc cpp";
const LIBRARY_FOLDERS: [&str; 6] = ["site-packages", "dist-packages", "node_modules", "vendor", "target", "runs"];
const GO_PACKAGES: &str = "archive bufio bytes cmp compress container context crypto database embed encoding errors expvar fmt go hash html \
    internal io iter log maps math mime net os path reflect regexp runtime slices sort strconv strings sync syscall text time unique vendor";
const JAVA_LIBRARIES: &str = "java. javax. jakarta. jdk. sun. com.sun. kotlin. kotlinx. scala. akka. reactor. okhttp3. okio. feign. \
    org.springframework. org.apache. org.hibernate. org.postgresql. org.eclipse. org.jboss. org.xnio. org.aspectj. com.rabbitmq. com.mysql. \
    com.mongodb. com.zaxxer. com.google. com.fasterxml. ch.qos. io.netty. io.lettuce. io.micrometer. io.quarkus. io.vertx. io.grpc. \
    io.undertow. io.micronaut. io.smallrye. redis.clients.";

/// The source files of one service.
pub struct Project {
    dir: PathBuf,
    /// Relative to `dir`.
    files: Vec<PathBuf>,
    /// Whether the absolute paths of frames are this machine's.
    is_on_host: bool,
    secrets: Secrets,
}

impl Project {
    pub fn of(plan: &Plan, program: &Program) -> Project {
        Project::new(program.dir.clone().into(), program.container.is_none(), plan.secrets())
    }

    pub(crate) fn new(dir: PathBuf, is_on_host: bool, secrets: Secrets) -> Project {
        let (mut files, mut folders, mut budget) = (Vec::new(), vec![PathBuf::new()], 0..MAX_ENTRIES);
        while let Some(folder) = folders.pop() {
            for (entry, _) in fs::read_dir(dir.join(&folder)).into_iter().flatten().flatten().zip(&mut budget) {
                let (name, path) = (entry.file_name().to_string_lossy().into_owned(), folder.join(entry.file_name()));
                if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    files.extend(EXTENSIONS.split(' ').any(|it| path.extension() == Some(it.as_ref())).then_some(path));
                } else if !name.starts_with('.') && !LIBRARY_FOLDERS.contains(&name.as_str()) {
                    folders.push(path);
                }
            }
        }
        files.sort();
        Project { dir, files, is_on_host, secrets }
    }

    /// Whether a frame is the user's, and has a line.
    pub fn owns(&self, runtime: Runtime, Frame { function, file, line, .. }: &Frame) -> bool {
        let has_folder = |names: &[&str]| file.split('/').any(|folder| names.contains(&folder));
        let is_library = match runtime {
            Runtime::Java if self.has_classes() => self.find(file).is_none(),
            Runtime::Java => JAVA_LIBRARIES.split(' ').any(|package| function.starts_with(package)),
            Runtime::Go => {
                let package = function.split(['/', '.']).next();
                file.contains("@v") || has_folder(&["vendor"]) || GO_PACKAGES.split(' ').any(|it| Some(it) == package)
            }
            _ => {
                let is_standard = ["/lib/python", "/lib64/python"].iter().any(|folder| file.contains(folder));
                is_standard || file.starts_with("node:") || has_folder(&LIBRARY_FOLDERS[..3])
            }
        };
        // Such a name stands for generated code.
        *line > 0 && !file.starts_with('<') && !is_library
    }

    /// Whether the project has the sources of a JVM's classes. Without them, only its package shows that a class is the user's.
    pub(crate) fn has_classes(&self) -> bool {
        self.files
            .iter()
            .any(|file| ["java", "kt", "scala", "groovy"].iter().any(|it| file.extension() == Some(it.as_ref())))
    }

    /// The file of a frame on this machine. The program or its compiler may have seen the project at another path.
    fn find(&self, file: &str) -> Option<PathBuf> {
        let path = Path::new(file);
        let longest = self.files.iter().filter(|own| path.ends_with(own)).max_by_key(|own| own.components().count());
        let mut longer = self.files.iter().filter(|own| path.is_relative() && own.ends_with(path));
        match longer.next().filter(|_| longer.next().is_none()).or(longest) {
            _ if self.is_on_host && path.is_absolute() && path.is_file() && !self.is_copy(path, longest) => {
                Some(path.to_owned())
            }
            own => own.map(|own| self.dir.join(own)),
        }
    }

    /// Whether the project's own file has the same content, as after the project was built elsewhere and moved.
    fn is_copy(&self, path: &Path, own: Option<&PathBuf>) -> bool {
        own.is_some_and(|own| read(&self.dir.join(own)) == read(path))
    }

    /// A frame with the text of its line.
    pub fn source_line(&self, frame: &Frame) -> SourceLine {
        let found = self.find(&frame.file);
        let read_line = || Some(read(found.as_ref()?)?.lines().nth((frame.line as usize).checked_sub(1)?)?.to_owned());
        let text = if frame.text.is_empty() { read_line().unwrap_or_default() } else { frame.text.clone() };
        let mut line = self.line(found.as_deref().unwrap_or(frame.file.as_ref()), frame.line, &text);
        line.function = frame.function.rsplit('/').next().unwrap_or_default().to_owned();
        line
    }

    fn line(&self, file: &Path, number: u32, text: &str) -> SourceLine {
        let (current, mut line) = (std::env::current_dir().unwrap_or_default(), SourceLine::default());
        (line.file, line.line) = (file.strip_prefix(current).unwrap_or(file).display().to_string(), number);
        line.text = hide_secrets(&self.secrets.hide(text.trim().to_owned())).chars().take(MAX_LINE_CHARS).collect();
        line
    }

    /// The lines of all source files that match. Tests are left out.
    pub(crate) fn search(&self, is_match: impl Fn(&str) -> bool) -> Vec<SourceLine> {
        let is_test = |file: &&PathBuf| {
            crate::calls::words(&file.to_string_lossy()).iter().any(|it| it == "test" || it == "tests")
        };
        let mut found = Vec::new();
        for file in self.files.iter().filter(|file| !is_test(file)).map(|file| self.dir.join(file)) {
            let text = read(&file).unwrap_or_default();
            found.extend(
                (1..).zip(text.lines()).filter(|(_, it)| is_match(it)).map(|(number, it)| self.line(&file, number, it)),
            );
        }
        found
    }
}

fn read(file: &Path) -> Option<String> {
    file.metadata().ok().filter(|it| it.is_file() && it.len() <= MAX_FILE_BYTES)?;
    Some(String::from_utf8_lossy(&fs::read(file).ok()?).trim_start_matches('\u{feff}').to_owned())
}

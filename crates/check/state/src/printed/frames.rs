//! Reads one frame of a printed stack, and tells the user's code from that of libraries by its name alone.

/// The folders into which package managers install, wherever they are.
pub const PACKAGE_FOLDERS: [&str; 3] = ["site-packages", "dist-packages", "node_modules"];
const GO_PACKAGES: &str = "archive bufio bytes cmp compress container context crypto database embed encoding errors expvar fmt go hash html \
    internal io iter log maps math mime net os panic path reflect regexp runtime slices sort strconv strings sync syscall text time unique vendor";
const JAVA_LIBRARIES: &str = "java. javax. jakarta. jdk. sun. com.sun. kotlin. kotlinx. scala. akka. reactor. okhttp3. okio. feign. \
    org.springframework. org.apache. org.hibernate. org.postgresql. org.eclipse. org.jboss. org.xnio. org.aspectj. com.rabbitmq. com.mysql. \
    com.mongodb. com.zaxxer. com.google. com.fasterxml. ch.qos. io.netty. io.lettuce. io.micrometer. io.quarkus. io.vertx. io.grpc. \
    io.undertow. io.micronaut. io.smallrye. redis.clients.";
const JVM_EXTENSIONS: [&str; 4] = [".java", ".kt", ".scala", ".groovy"];

/// Whether a function of Go is in the standard library or in a dependency.
pub fn is_go_library(function: &str, file: &str) -> bool {
    let package = function.split(['/', '.', '(']).next();
    file.contains("@v") || is_below(file, &["vendor"]) || GO_PACKAGES.split(' ').any(|it| Some(it) == package)
}

/// Whether the package of a JVM's method is that of a common library.
pub fn is_java_library(function: &str) -> bool {
    JAVA_LIBRARIES.split(' ').any(|package| function.starts_with(package))
}

fn is_below(file: &str, folders: &[&str]) -> bool {
    file.split('/').any(|folder| folders.contains(&folder))
}

/// Whether a file of Node.js or Rust belongs to the runtime or to a dependency.
fn is_installed(file: &str) -> bool {
    file.starts_with("node:") || is_below(file, &PACKAGE_FOLDERS) || is_below(file, &["rustc", ".cargo", "library"])
}

pub struct Frame {
    /// `FILE:LINE`, if the frame is the user's.
    pub own_place: Option<String>,
}

impl Frame {
    fn new(file: &str, line: &str, is_library: bool) -> Frame {
        let file = file.trim_start_matches("file://");
        // An absolute path may be that of the machine on which the program was built.
        let shown = if file.starts_with('/') { file.rsplit('/').next() } else { file.strip_prefix("./") };
        let is_own = !is_library && line.parse::<u32>().is_ok();
        Frame { own_place: is_own.then(|| format!("{}:{line}", shown.unwrap_or(file))) }
    }

    /// Reads `FILE:LINE:COLUMN`.
    fn with_column(place: &str) -> Frame {
        let (file, line) = place.rsplit_once(':').and_then(|(rest, _)| rest.rsplit_once(':')).unwrap_or_default();
        Frame::new(file, line, is_installed(file))
    }

    /// Reads `  File "FILE", line LINE, in FUNCTION`. A launcher and generated code have no extension.
    pub fn of_python(text: &str) -> Option<Frame> {
        let (file, rest) = text.trim_start().strip_prefix("File \"")?.split_once("\", line ")?;
        let is_library =
            !file.ends_with(".py") || is_below(file, &PACKAGE_FOLDERS) || is_below(file, &["lib", "lib64"]);
        Some(Frame::new(file, rest.split(',').next()?, is_library))
    }

    /// Reads a line `FUNCTION(ARGUMENTS)`, and the indented `FILE:LINE +0x1d` below it.
    pub fn of_go(function: &str, place: &str) -> Option<Frame> {
        let (file, line) = place.strip_prefix('\t')?.split(' ').next()?.rsplit_once(':')?;
        if !file.ends_with(".go") && !file.ends_with(".s") {
            return None;
        }
        Some(Frame::new(file, line, is_go_library(function.trim_start_matches("created by "), file)))
    }

    /// Reads `thread 'main' panicked at FILE:LINE:COLUMN:`, which the message follows.
    pub fn of_rust_panic(text: &str) -> Option<Frame> {
        Some(Frame::with_column(text.split_once(" panicked at ")?.1.strip_suffix(':')?))
    }

    /// Reads an indented line that begins with `at`, as a JVM, Node.js and Rust print it.
    pub fn after_at(text: &str) -> Option<Frame> {
        let call = text.strip_prefix(char::is_whitespace)?.trim_start().strip_prefix("at ")?;
        let (function, rest) = call.split_once('(').unwrap_or(("", call));
        let place = rest.split(')').next()?.trim_start_matches("async ").trim_end_matches(" {");
        match place.split_once(':') {
            Some((file, line)) if JVM_EXTENSIONS.iter().any(|extension| file.ends_with(extension)) => {
                // The name of a module or of a class loader ends with a slash.
                Some(Frame::new(file, line, is_java_library(function.rsplit('/').next()?)))
            }
            _ => Some(Frame::with_column(place)),
        }
    }
}

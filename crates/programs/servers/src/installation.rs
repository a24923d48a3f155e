//! Finds the executables of a preset on this machine, or in its image.

use std::env;
use std::path::{Path, PathBuf};

use images::Image;
use plan::{Problem, Server};

/// The places in which a product is installed, and the packages that have it.
pub struct Product {
    /// The name in messages.
    pub title: &'static str,
    /// The names of the server's executable, the preferred one first.
    pub executables: &'static [&'static str],
    /// The folder in which Debian has one installation for each version.
    pub versions: Option<&'static str>,
    /// The packages of Debian, if it has any.
    pub debian: Option<&'static str>,
    /// The packages of conda-forge, if it has any.
    pub conda: Option<&'static str>,
}

/// The folders of Debian's servers, which an ordinary user's PATH may lack.
const SYSTEM_FOLDERS: [&str; 2] = ["/usr/sbin", "/usr/bin"];

/// An installed server.
#[derive(Clone)]
pub struct Installation {
    /// The absolute path. Links stay, because some servers read their role from their name.
    executable: PathBuf,
    product: &'static Product,
    /// The image that has the server. `executable` is then a name in its PATH.
    image: Option<Image>,
}

impl Installation {
    /// The installation in a server's own image.
    pub fn in_image(product: &'static Product, image: Image) -> Installation {
        let name = product.executables.iter().find(|name| image.has_program(name)).unwrap_or(&product.executables[0]);
        Installation { executable: name.into(), product, image: Some(image) }
    }

    /// # Errors
    /// The reason, and a line with `help:`.
    pub fn find(product: &'static Product, server: &Server) -> Result<Installation, String> {
        let path = server.path.as_ref().map(|path| Path::new(&server.program.dir).join(path));
        let folders = match &path {
            Some(path) => vec![path.clone(), path.join("bin"), path.join("sbin")],
            None => usual_folders(product),
        };
        let files = folders.iter().flat_map(|folder| product.executables.iter().map(|name| folder.join(name)));
        let found = path.iter().cloned().chain(files).find(|file| file.is_file());
        if let Some(executable) = found.and_then(|file| std::path::absolute(file).ok()) {
            return Ok(Installation { executable, product, image: None });
        }
        let (title, name) = (product.title, product.executables[0]);
        Err(match path {
            Some(path) => format!(
                "there is no `{name}` at {}\nhelp: set `path` to that executable or to the folder of its installation",
                path.display()
            ),
            None => format!("{title} is not installed\nhelp: {}; or set `path`", product.describe_installing()),
        })
    }

    /// The path of the server's program.
    pub fn executable(&self) -> String {
        self.executable.display().to_string()
    }

    /// The folder above the executable's.
    pub fn prefix(&self) -> PathBuf {
        let real = self.executable.canonicalize().unwrap_or_else(|_| self.executable.clone());
        real.ancestors().nth(2).unwrap_or(Path::new("/")).to_owned()
    }

    /// The path of another executable of this installation, which has one of these names.
    ///
    /// # Errors
    /// If it has none of them.
    pub fn tool(&self, names: &[&str]) -> Result<String, Problem> {
        if let Some(image) = &self.image {
            let missing = || {
                Problem::with_help(
                    format!("its image has no `{}` in its PATH", names[0]),
                    "write each query and `init` as a command",
                )
            };
            return names
                .iter()
                .find(|name| image.has_program(name))
                .map(|name| (*name).to_owned())
                .ok_or_else(missing);
        }
        let own = ["bin", "sbin", "scripts"].map(|folder| self.prefix().join(folder));
        let folders = own.iter().map(PathBuf::as_path).chain(self.executable.parent());
        let mut files = folders.flat_map(|folder| names.iter().map(|name| folder.join(name)));
        let missing = || {
            let (prefix, help) = (self.prefix(), self.product.describe_installing());
            Problem::with_help(format!("the installation in {} has no `{}`", prefix.display(), names[0]), help)
        };
        files.find(|file| file.is_file()).map(|file| file.display().to_string()).ok_or_else(missing)
    }
}

impl Product {
    fn describe_installing(&self) -> String {
        let debian = self.debian.map(|packages| format!("`apt-get install {packages}`"));
        let conda = self.conda.map(|packages| format!("`conda install -c conda-forge {packages}`"));
        let commands: Vec<String> = debian.into_iter().chain(conda).collect();
        if commands.is_empty() {
            "give the server an `image`".to_owned()
        } else {
            format!("run {}", commands.join(" or "))
        }
    }
}

fn usual_folders(product: &Product) -> Vec<PathBuf> {
    let mut folders: Vec<PathBuf> = env::var_os("PATH").iter().flat_map(env::split_paths).collect();
    folders.extend(env::var_os("CONDA_PREFIX").map(|prefix| Path::new(&prefix).join("bin")));
    let versions = product.versions.and_then(|folder| Path::new(folder).read_dir().ok()).into_iter().flatten();
    let number = |version: &Path| version.file_name()?.to_str()?.parse::<u32>().ok();
    // A version may have only its clients installed.
    let servers =
        versions.flatten().map(|it| it.path()).filter(|it| it.join("bin").join(product.executables[0]).exists());
    folders.extend(servers.max_by_key(|version| number(version)).map(|version| version.join("bin")));
    folders.extend(SYSTEM_FOLDERS.map(PathBuf::from));
    folders.retain(|folder| folder.is_absolute());
    folders
}

//! Writes small images. The tests of the whole program use this file too.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use tar::{Builder, EntryType, Header};

pub fn digest(bytes: &[u8]) -> String {
    let hash = ring::digest::digest(&ring::digest::SHA256, bytes);
    hash.as_ref().iter().fold("sha256:".to_owned(), |text, byte| text + &format!("{byte:02x}"))
}

/// A tar archive with any names. `NAME/` is a folder, `NAME->TARGET` a symbolic link and `NAME=>TARGET` a hard link. All belong to
/// root, except those whose name begins with `home`.
pub fn archive(entries: &[(&str, &[u8])]) -> Vec<u8> {
    let mut builder = Builder::new(Vec::new());
    for (name, content) in entries {
        let (kind, (name, target)) = match (name.split_once("->"), name.split_once("=>")) {
            (Some(parts), _) => (EntryType::Symlink, parts),
            (_, Some(parts)) => (EntryType::Link, parts),
            _ => (if name.ends_with('/') { EntryType::Directory } else { EntryType::Regular }, (*name, "")),
        };
        let mut header = Header::new_gnu();
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.as_old_mut().linkname[..target.len()].copy_from_slice(target.as_bytes());
        header.set_entry_type(kind);
        header.set_size(content.len() as u64);
        header.set_mode(0o755);
        header.set_uid(if name.starts_with("home") { 7 } else { 0 });
        header.set_cksum();
        builder.append(&header, *content).unwrap();
    }
    builder.into_inner().unwrap()
}

/// The configuration of an image for this machine.
pub fn configuration(layers: &[Vec<u8>], config: Value) -> Value {
    let architecture = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    let digests = Vec::from_iter(layers.iter().map(|layer| digest(layer)));
    json!({"os": "linux", "architecture": architecture, "config": config, "rootfs": {"diff_ids": digests}})
}

/// Adds a file to a layout, and returns its descriptor.
pub fn add_blob(folder: &Path, bytes: &[u8]) -> Value {
    fs::create_dir_all(folder.join("blobs/sha256")).unwrap();
    let digest = digest(bytes);
    fs::write(folder.join("blobs").join(digest.replace(':', "/")), bytes).unwrap();
    json!({"digest": digest, "size": bytes.len()})
}

/// Writes an OCI layout with one image, and returns the descriptor of its manifest.
pub fn write_layout(folder: &Path, layers: &[Vec<u8>], configuration: &Value) -> Value {
    let layers = Vec::from_iter(layers.iter().map(|layer| add_blob(folder, layer)));
    let manifest = json!({"config": add_blob(folder, configuration.to_string().as_bytes()), "layers": layers});
    let descriptor = add_blob(folder, manifest.to_string().as_bytes());
    fs::write(folder.join("index.json"), json!({"manifests": [descriptor]}).to_string()).unwrap();
    descriptor
}

/// The output of `docker save`.
pub fn saved(layers: &[Vec<u8>], configuration: &Value) -> Vec<u8> {
    let names = Vec::from_iter((0..layers.len()).map(|index| format!("{index}/layer.tar")));
    let manifest = json!([{"Config": "config.json", "RepoTags": ["shop:latest"], "Layers": names}]).to_string();
    let configuration = configuration.to_string();
    let mut entries = vec![("manifest.json", manifest.as_bytes()), ("config.json", configuration.as_bytes())];
    entries.extend(names.iter().zip(layers).map(|(name, layer)| (name.as_str(), &layer[..])));
    archive(&entries)
}

//! The arguments of `odradek images`.

use clap::Args;

#[derive(Args)]
pub struct Images {
    /// The names or digests of the images; default: all.
    #[arg(value_name = "IMAGE")]
    pub names: Vec<String>,
    /// Remove the images from the cache. A later run unpacks them again.
    #[arg(long)]
    pub clean: bool,
}

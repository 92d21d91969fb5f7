//! Builds the folder that the server serves to browsers from the compiled wasm, `style/` and `public/`.
//!
//! `./dev build` runs it after cargo. A second run with unchanged inputs writes nothing.

mod compress;
mod disk;
mod glue;
mod site;
mod sizes;
mod split;
mod stylesheet;
mod unsplit;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::Parser;

use crate::compress::Level;
use crate::site::{HashedFile, Site};

/// The prefix of the files that pages load. It must equal `LEPTOS_OUTPUT_NAME` in `.cargo/config.toml`.
const OUTPUT_NAME: &str = "interleave";

/// Reloads the page after each build of `./dev watch`.
const RELOAD_SCRIPT: &str = include_str!("reload.js");

/// Builds the site: the files that Interleave serves to browsers.
#[derive(Parser)]
struct Arguments {
    /// The compiled page: `app.wasm`, as cargo wrote it.
    #[arg(long)]
    wasm: PathBuf,
    /// The stylesheet to start from.
    #[arg(long, default_value = "style/main.css")]
    style: PathBuf,
    /// Files to serve as they are.
    #[arg(long, default_value = "public")]
    public: PathBuf,
    /// The output folder; other files in it are removed.
    #[arg(long)]
    site: PathBuf,
    /// For the edit loop: no compressed copies, and the script that reloads the page.
    #[arg(long)]
    quick: bool,
    /// For `./dev` and the tests: a normal build with less compression, which takes seconds.
    #[arg(long, conflicts_with = "quick")]
    fast: bool,
}

impl Arguments {
    /// The compression level of the `.br` copies, if there are any.
    fn compression(&self) -> Option<Level> {
        (!self.quick).then_some(if self.fast { Level::Fast } else { Level::Best })
    }
}

fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let mut site = Site::new(arguments.compression());
    add_glue(&mut site, &arguments.wasm)?;
    site.add_hashed(HashedFile::Css, stylesheet::bundle(&arguments.style)?.into_bytes());
    add_public(&mut site, &arguments.public)?;
    if arguments.quick {
        site.add("pkg/reload.js", RELOAD_SCRIPT.into());
    }
    let (report, download) = site.write(&arguments.site)?;
    print!("{report}");
    // The aim is for the best compression; other sizes cannot be compared with it.
    if arguments.compression() == Some(Level::Best) {
        println!("{}", download.report());
    }
    Ok(())
}

fn add_glue(site: &mut Site, wasm: &Path) -> Result<()> {
    let glue = glue::generate(wasm, OUTPUT_NAME)?;
    if let Some(cause) = &glue.split_failure {
        eprintln!(
            "warning: the page's wasm could not be split, so it is served whole and loads more slowly. \
             Rust {} is known to split it. The cause: {cause}",
            env!("CARGO_PKG_RUST_VERSION")
        );
    }
    let mut js = String::from_utf8(glue.js)?;
    for part in glue.parts {
        js = js.replace(&part.name, &site.add_part(part.wasm));
    }
    site.add_hashed(HashedFile::Js, js.into_bytes());
    site.add_hashed(HashedFile::Wasm, glue.wasm);
    for (path, content) in glue.snippets {
        site.add(&format!("pkg/{path}"), content);
    }
    Ok(())
}

fn add_public(site: &mut Site, folder: &Path) -> Result<()> {
    for path in disk::files_below(folder)? {
        let content = std::fs::read(folder.join(&path)).with_context(|| format!("reading {path}"))?;
        site.add(&path, content);
    }
    Ok(())
}

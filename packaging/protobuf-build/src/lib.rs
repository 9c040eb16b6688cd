//! Generates raft's message types with a parser that is written in Rust.
//!
//! This replaces the published package of the same name, which runs `protoc`. That one bundles no
//! `protoc` for Apple silicon, and rejects the version numbers of current ones.
//!
//! **What this crate does not do.** It offers only the calls that the build script of raft-proto
//! 0.7 makes, and none of it ends up in a program.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use protobuf_codegen_pure::Codegen;

/// The `.proto` files to compile, and the directories of their imports.
#[derive(Debug, Default)]
pub struct Builder {
    sources: PathBuf,
    includes: Vec<String>,
}

impl Builder {
    /// A builder without any files.
    pub fn new() -> Builder {
        Builder::default()
    }

    /// Selects the `.proto` files in a directory.
    pub fn search_dir_for_protos(&mut self, directory: &str) -> &mut Builder {
        self.sources = directory.into();
        self
    }

    /// Sets the directories in which imports are looked up.
    pub fn includes(&mut self, directories: &[String]) -> &mut Builder {
        self.includes = directories.to_vec();
        self
    }

    /// Does nothing, because the parser has the standard imports built in.
    pub fn include_google_protos(&mut self) -> &mut Builder {
        self
    }

    /// Writes a module for each file to `$OUT_DIR/protos`, and a list of those modules.
    ///
    /// # Panics
    /// If a file cannot be read, parsed or written, which fails the build.
    pub fn generate(&self) {
        let out = env::var_os("OUT_DIR").expect("Cargo sets OUT_DIR for build scripts");
        self.write_modules(&Path::new(&out).join("protos"))
            .expect("cannot generate raft's message types");
    }

    fn write_modules(&self, out: &Path) -> io::Result<()> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.sources)? {
            files.push(entry?.path());
        }
        files.retain(|file| file.extension().is_some_and(|it| it == "proto"));
        files.sort();

        fs::create_dir_all(out)?;
        Codegen::new()
            .out_dir(out)
            .includes(&self.includes)
            .inputs(&files)
            .run()?;

        let modules: String = files
            .iter()
            .filter_map(|file| file.file_stem())
            .map(|name| format!("pub mod {};\n", name.display()))
            .collect();
        fs::write(out.join("mod.rs"), modules)
    }
}

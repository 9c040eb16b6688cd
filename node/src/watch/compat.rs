//! Superseded items, which are re-exported at their released paths.

/// Low disk space is now the fault `disk_low`, which the API detects and logs.
pub mod disk {
    /// Has no effect.
    #[deprecated(note = "the API logs low disk space as a fault")]
    pub fn start(_folder: std::path::PathBuf) {}
}

//! A node's invitations, in one file, so that printed ones survive a restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use tokio::sync::Mutex;
use wattle_client::api::Invitation;
use wattle_client::durable;

use crate::api::failure::Failure;

#[derive(Clone)]
pub(in crate::api) struct Store {
    path: Arc<PathBuf>,
    all: Arc<Mutex<Vec<Invitation>>>,
}

impl Store {
    /// Starts empty if the file is damaged, because invitations can be issued again.
    pub(in crate::api) fn open(data_dir: &Path) -> Store {
        let path = data_dir.join("invitations.json");
        let read = fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
        let all = read.unwrap_or_else(|error| {
            if error.kind() != io::ErrorKind::NotFound {
                tracing::warn!(%error, "cannot read invitations.json; issue open invitations again");
            }
            Vec::new()
        });
        Store {
            path: Arc::new(path),
            all: Arc::new(Mutex::new(all)),
        }
    }

    pub(in crate::api) async fn select(
        &self,
        is_wanted: impl Fn(&Invitation) -> bool,
    ) -> Vec<Invitation> {
        self.all
            .lock()
            .await
            .iter()
            .filter(|it| is_wanted(it))
            .cloned()
            .collect()
    }

    pub(in crate::api) async fn get(&self, id: &str) -> Option<Invitation> {
        self.select(|it| it.id == id).await.pop()
    }

    /// Applies a change, which takes effect only if it succeeds and reaches the disk.
    pub(super) async fn change(
        &self,
        change: impl FnOnce(&mut Vec<Invitation>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let mut all = Arc::clone(&self.all).lock_owned().await;
        let mut changed = all.clone();
        let path = Arc::clone(&self.path);
        change(&mut changed)?;
        let written = tokio::task::spawn_blocking(move || {
            durable::replace(&path, &serde_json::to_vec(&changed)?)?;
            *all = changed;
            io::Result::Ok(())
        });
        let written = written.await.map_err(|_| Failure::stopping())?;
        written.map_err(|error| Failure::internal("store the invitation", &error))
    }
}

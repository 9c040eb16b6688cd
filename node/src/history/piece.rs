//! What a peer is shown of the history: a piece for its catch-up, or the root at its size.

use super::replay::read;
use super::{History, HistoryError, TILE_WIDTH, TilePath};
use wattle_formats::hash::Hash;
use wattle_formats::log::proof::{ProveError, prefix_root, prove_consistency, prove_prefix};
use wattle_formats::log::tiles::{TileHashes, TileReadError};
use wattle_replica::limits::{PIECE_BYTES_MAX, PIECE_LEAVES_MAX};
use wattle_replica::message::Piece;

const _: () = assert!(TILE_WIDTH as usize <= PIECE_LEAVES_MAX);

impl History {
    /// Leaves from `first` on, to the end of their bundle at most, with the proof that the tree of
    /// `size` leaves continues the tree that ends with them.
    ///
    /// # Errors
    /// [`HistoryError::File`] and [`HistoryError::Damaged`].
    ///
    /// # Panics
    /// If the history has not that many leaves: the replica asks only for what was appended.
    pub(crate) fn piece(&self, first: u64, size: u64) -> Result<Piece, HistoryError> {
        assert!(
            first < size && size <= self.size(),
            "only leaves that were appended are sent"
        );
        let width = u64::from(TILE_WIDTH);
        let bundle = first / width * width;
        let skipped = usize::try_from(first - bundle).expect("less than 256");
        let most = usize::try_from((size - first).min(width)).expect("at most 256");
        let mut bytes = 0;
        let leaves: Vec<Vec<u8>> = self
            .full_files()
            .bundle(bundle)?
            .into_iter()
            .skip(skipped)
            .take(most)
            .take_while(|leaf| {
                let is_first = bytes == 0;
                bytes += leaf.len();
                is_first || bytes <= PIECE_BYTES_MAX
            })
            .collect();
        let end = first + leaves.len() as u64;
        let mut hashes = TileHashes::new(self.size(), self.tile_reader());
        let proof = prove_consistency(&mut hashes, end, size).map_err(|error| match error {
            ProveError::Read(TileReadError::Read { error, .. }) => error,
            ProveError::Read(TileReadError::Content { path, .. }) => {
                HistoryError::damaged(self.folder.join(path.to_string()))
            }
            other => panic!("sizes that the history has can be proved: {other}"),
        })?;
        Ok(Piece {
            first,
            leaves,
            size,
            proof,
        })
    }

    /// The root of the first `size` leaves, proven against the whole history's `root`, so that a
    /// damaged file gives `None` instead of a wrong root. A size beyond the history does too.
    pub(crate) fn root_at(&self, size: u64, root: &Hash) -> Option<Hash> {
        if size == self.size() {
            return Some(*root);
        }
        let mut hashes = TileHashes::new(self.size(), self.tile_reader());
        let path = prove_prefix(&mut hashes, size, self.size()).ok()?;
        prefix_root(size, self.size(), root, &path).ok()
    }

    /// Reads tiles, including those that are not on the disk yet.
    fn tile_reader(&self) -> impl FnMut(&TilePath) -> Result<Vec<u8>, HistoryError> {
        let open = self.builder.partials();
        move |path| match open.iter().find(|file| file.path == *path) {
            Some(file) => Ok(file.bytes.clone()),
            None => read(&self.folder, path)?
                .ok_or_else(|| HistoryError::damaged(self.folder.join(path.to_string()))),
        }
    }
}

//! The regulator's storage: a directory or an S3-compatible bucket.

mod directory;
mod s3;

use crate::Error;
use directory::Directory;
use s3::S3;
use tr::tr;
use wattle_formats::hash::sha256;

/// Objects by key. Keys are relative paths, separated by `/`. Methods fail with [`Error::Access`].
#[derive(Debug)]
pub struct Store(Backend);

#[derive(Debug)]
enum Backend {
    Directory(Directory),
    S3(Box<S3>),
}

/// Identifies the content of an object, for [`Store::replace`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version(String);

impl Version {
    fn of(bytes: &[u8]) -> Version {
        Version(sha256(&[bytes]).to_string())
    }
}

impl Store {
    /// Opens a directory or `s3://BUCKET/PREFIX`, without accessing it yet.
    ///
    /// # Errors
    /// [`Error::Input`] for another scheme, or if the environment does not configure S3.
    pub fn open(place: &str) -> Result<Store, Error> {
        let env = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
        match place.split_once("://") {
            Some(("s3", path)) if check(path).is_ok() => {
                Ok(Store(Backend::S3(Box::new(S3::new(path, &env)?))))
            }
            None if !place.is_empty() && !place.starts_with("s3:") => {
                Ok(Store(Backend::Directory(Directory(place.into()))))
            }
            _ => Err(Error::Input(tr!(
                "invalid storage location {0}; use a directory or s3://BUCKET/PREFIX",
                format!("{place:?}")
            ))),
        }
    }

    /// Checks that the store is accessible. A new directory is readable only by its owner.
    pub fn prepare(&self) -> Result<(), Error> {
        match &self.0 {
            Backend::Directory(directory) => directory.create_private("parks"),
            Backend::S3(s3) => s3.check_conditions(),
        }
    }

    /// Reads an object, if it exists.
    pub fn get(&self, key: &str) -> Result<Option<Vec<u8>>, Error> {
        match &self.0 {
            Backend::Directory(directory) => directory.get(check(key)?),
            Backend::S3(s3) => Ok(s3.get(check(key)?)?.map(|(bytes, _)| bytes)),
        }
    }

    /// Reads an object that the caller may replace.
    pub(crate) fn get_versioned(&self, key: &str) -> Result<Option<(Vec<u8>, Version)>, Error> {
        match &self.0 {
            Backend::Directory(_) => Ok(self.get(key)?.map(|bytes| {
                let version = Version::of(&bytes);
                (bytes, version)
            })),
            Backend::S3(s3) => s3.get(check(key)?),
        }
    }

    /// Writes or overwrites an object atomically.
    pub fn put(&self, key: &str, bytes: &[u8]) -> Result<(), Error> {
        match &self.0 {
            Backend::Directory(directory) => directory.put(check(key)?, bytes),
            Backend::S3(s3) => s3.put(check(key)?, bytes, None).map(drop),
        }
    }

    /// Writes an object only if it still has the `expected` version, or does not exist for `None`.
    ///
    /// # Errors
    /// [`Error::Conflict`] otherwise.
    pub fn replace(
        &self,
        key: &str,
        bytes: &[u8],
        expected: Option<&Version>,
    ) -> Result<Version, Error> {
        match &self.0 {
            Backend::Directory(directory) => directory.replace(check(key)?, bytes, expected),
            Backend::S3(s3) => {
                let condition = expected.map_or(("if-none-match", "*"), |tag| ("if-match", &tag.0));
                s3.put(check(key)?, bytes, Some(condition))
            }
        }
    }

    /// Deletes an object, if it exists.
    pub fn delete(&self, key: &str) -> Result<(), Error> {
        match &self.0 {
            Backend::Directory(directory) => directory.delete(check(key)?),
            Backend::S3(s3) => s3.delete(check(key)?),
        }
    }

    /// Deletes an object and the directories that this leaves empty. Nothing else may be writing.
    pub(crate) fn prune(&self, key: &str) -> Result<(), Error> {
        self.delete(key)?;
        if let Backend::Directory(Directory(root)) = &self.0 {
            for (end, _) in key.rmatch_indices('/') {
                if std::fs::remove_dir(root.join(&key[..end])).is_err() {
                    break;
                }
            }
        }
        Ok(())
    }

    /// The sorted keys below a prefix that is empty or ends with `/`.
    pub fn list(&self, prefix: &str) -> Result<Vec<String>, Error> {
        let mut keys = match &self.0 {
            Backend::Directory(directory) => directory.list(prefix)?,
            Backend::S3(s3) => s3.list(prefix)?,
        };
        keys.sort();
        Ok(keys)
    }
}

/// Rejects a key that would lead out of the store.
fn check(key: &str) -> Result<&str, Error> {
    if key
        .trim_end_matches('/')
        .split('/')
        .any(|part| matches!(part, "" | "." | ".."))
    {
        Err(Error::access(key, "invalid object key"))
    } else {
        Ok(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Set `WATTLE_TEST_STORE` to an empty S3 prefix to run these tests against a real server.
    fn store() -> (Store, tempfile::TempDir) {
        let scratch = tempfile::tempdir().unwrap();
        let place =
            std::env::var("WATTLE_TEST_STORE").unwrap_or(scratch.path().display().to_string());
        let store = Store::open(&place).unwrap();
        store.prepare().unwrap();
        (store, scratch)
    }

    #[test]
    fn concurrent_replacements_lose_no_update() {
        let (store, _scratch) = store();
        let append = |key: &str, byte| loop {
            let (bytes, version) = store.get_versioned(key).unwrap().unzip();
            let bytes = [bytes.unwrap_or_default(), vec![byte]].concat();
            match store.replace(key, &bytes, version.as_ref()) {
                Err(Error::Conflict) => {}
                result => break result.unwrap(),
            }
        };
        for round in 0..20 {
            let key = &format!("race/{round}");
            std::thread::scope(|scope| {
                for byte in 0..8 {
                    scope.spawn(move || append(key, byte));
                }
            });
            let mut bytes = store.get(key).unwrap().unwrap();
            bytes.sort_unstable();
            assert_eq!(bytes, [0, 1, 2, 3, 4, 5, 6, 7]);
        }
    }

    #[test]
    fn object_keys_round_trip_and_cannot_escape_the_store() {
        let (store, _scratch) = store();
        let keys = ["keys/a&b <'c'>+\"", "keys/district=浦东%2F/part"];
        for key in keys {
            store.put(key, key.as_bytes()).unwrap();
        }
        assert_eq!(store.list("keys/").unwrap(), keys);
        assert_eq!(store.get(keys[1]).unwrap().unwrap(), keys[1].as_bytes());
        for _ in 0..2 {
            store.delete(keys[0]).unwrap();
            assert_eq!(store.get(keys[0]).unwrap(), None);
        }
        assert!(store.get("keys/../a").is_err());
    }
}

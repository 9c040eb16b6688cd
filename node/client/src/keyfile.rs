//! Private keys on disk: PKCS#8 (RFC 5958, RFC 8410) in PEM.
//!
//! With a passphrase the file is encrypted by PBES2 (RFC 8018): scrypt with N = 2^14, r = 8, p = 1,
//! the most that OpenSSL reads without being told otherwise, and AES-256-CBC. `openssl pkey -in
//! FILE -pubout` reads both forms. The public key is left out of the file, since older OpenSSL
//! refuses the version of PKCS#8 that has room for it.

use crate::retrying;
use crate::{durable, system};
use ed25519_dalek::pkcs8::KeypairBytes;
use pkcs8::{
    DecodePrivateKey as _, EncodePrivateKey, EncryptedPrivateKeyInfoRef, LineEnding, SecretDocument,
};
use std::path::{Path, PathBuf};
use std::{fs, io};
use tr::tr;
use wattle_formats::keys::SigningKey;
use wattle_formats::saved_text;
use zeroize::Zeroizing;

/// Larger files are rejected without being read.
const FILE_BYTES_MAX: u64 = 16 * 1024;

/// Why a key file could not be read or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum KeyFileError {
    /// A key is never overwritten.
    #[error("{}", tr!("{0} already exists and will not be overwritten; choose another file name", path.display()))]
    Exists {
        /// The file.
        path: PathBuf,
    },
    /// The file cannot be read.
    #[error("{}", tr!("cannot read the key file {0}; check the path and its permissions", path.display()))]
    Read {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        #[source]
        source: io::Error,
    },
    /// The file cannot be written.
    #[error("{}", tr!("cannot write the key file {0}; check the directory and its permissions", path.display()))]
    Write {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        #[source]
        source: io::Error,
    },
    /// Users other than the owner have access to the file.
    #[error("{}", tr!("the key file {0} is accessible to other users (mode {1}); run: chmod 600 {2}", path.display(), format!("{mode:03o}"), path.display()))]
    TooOpen {
        /// The file.
        path: PathBuf,
        /// Its permission bits.
        mode: u32,
    },
    /// The file is not a PKCS#8 key in PEM.
    #[error("{}", tr!("{0} is not a PKCS#8 Ed25519 private key in PEM format: {1}", path.display(), reason))]
    NotAKey {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        reason: String,
    },
    /// The file is encrypted and no passphrase was given.
    #[error("{}", tr!("the key file {0} is encrypted; provide its passphrase", path.display()))]
    PassphraseNeeded {
        /// The file.
        path: PathBuf,
    },
    /// The file uses an unsupported encryption scheme.
    #[error("{}", tr!("{0} uses unsupported legacy encryption; convert it: openssl pkcs8 -topk8 \
         -in {1} -out new.pem", path.display(), path.display()))]
    OldEncryption {
        /// The file.
        path: PathBuf,
    },
    /// The passphrase does not decrypt the file.
    #[error("{}", tr!("incorrect passphrase for {0}; check it and try again", path.display()))]
    WrongPassphrase {
        /// The file.
        path: PathBuf,
    },
    /// An empty passphrase protects nothing.
    #[error("{}", tr!("the passphrase is empty; enter a passphrase, or omit it to store the key unencrypted"))]
    EmptyPassphrase,
    /// The system gave no random bytes.
    #[error("{}", tr!("cannot get random bytes from the system to generate a key: {0}", _0))]
    Random(String),
}

/// Makes a new key and stores it, encrypted where there is a passphrase.
///
/// # Errors
/// [`KeyFileError::Exists`] and whatever keeps the file from being written.
pub fn generate(path: &Path, passphrase: Option<&str>) -> Result<SigningKey, KeyFileError> {
    let mut seed = Zeroizing::new([0; 32]);
    getrandom::fill(&mut *seed).map_err(|error| KeyFileError::Random(error.to_string()))?;
    write(path, &seed, passphrase)?;
    Ok(SigningKey::from_seed(&seed))
}

/// Stores the key of a seed (RFC 8032, section 5.1.5).
///
/// # Errors
/// [`KeyFileError::Exists`] and whatever keeps the file from being written.
pub fn write(path: &Path, seed: &[u8; 32], passphrase: Option<&str>) -> Result<(), KeyFileError> {
    let pair = KeypairBytes {
        secret_key: *seed,
        public_key: None,
    };
    write_encoded(path, &pair, passphrase)
}

/// Stores a private key of another kind, which comes as PKCS#8 in DER.
///
/// # Errors
/// As [`write()`].
pub fn write_der(path: &Path, der: &[u8], passphrase: Option<&str>) -> Result<(), KeyFileError> {
    write_encoded(path, &Pkcs8Key(der), passphrase)
}

/// A key that is PKCS#8 already.
struct Pkcs8Key<'a>(&'a [u8]);

impl EncodePrivateKey for Pkcs8Key<'_> {
    fn to_pkcs8_der(&self) -> pkcs8::Result<SecretDocument> {
        Ok(SecretDocument::try_from(self.0)?)
    }
}

fn write_encoded(
    path: &Path,
    key: &impl EncodePrivateKey,
    passphrase: Option<&str>,
) -> Result<(), KeyFileError> {
    let pem = match passphrase {
        Some("") => return Err(KeyFileError::EmptyPassphrase),
        Some(passphrase) => key.to_pkcs8_encrypted_pem(passphrase, LineEnding::LF),
        None => key.to_pkcs8_pem(LineEnding::LF),
    };
    let pem = pem.map_err(|error| KeyFileError::Random(error.to_string()))?;
    durable::create(path, pem.as_bytes()).map_err(|source| match source.kind() {
        io::ErrorKind::AlreadyExists => KeyFileError::Exists {
            path: path.to_owned(),
        },
        _ => KeyFileError::Write {
            path: path.to_owned(),
            source,
        },
    })
}

/// Whether the key file is encrypted, so that one knows to ask for a passphrase.
///
/// # Errors
/// As [`read`], except for passphrase errors.
pub fn is_encrypted(path: &Path) -> Result<bool, KeyFileError> {
    let text = read_text(path)?;
    Ok(text.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----"))
}

/// Reads a key; the passphrase is only used where the file is encrypted.
///
/// # Errors
/// A [`KeyFileError`] that says what to do next.
pub fn read(path: &Path, passphrase: Option<&str>) -> Result<SigningKey, KeyFileError> {
    Ok(SigningKey::from_seed(&*read_seed(path, passphrase)?))
}

/// Reads a key's seed, for a library that has a key type of its own.
///
/// # Errors
/// As [`read`].
pub fn read_seed(
    path: &Path,
    passphrase: Option<&str>,
) -> Result<Zeroizing<[u8; 32]>, KeyFileError> {
    let text = read_text(path)?;
    let not_a_key = |error: pkcs8::Error| KeyFileError::NotAKey {
        path: path.to_owned(),
        reason: error.to_string(),
    };
    if !text.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----") {
        let pair = KeypairBytes::from_pkcs8_pem(&text).map_err(not_a_key)?;
        return Ok(Zeroizing::new(pair.secret_key));
    }
    let Some(passphrase) = passphrase else {
        return Err(KeyFileError::PassphraseNeeded {
            path: path.to_owned(),
        });
    };
    match decrypt_with(passphrase, |it| {
        KeypairBytes::from_pkcs8_encrypted_pem(&text, it)
    }) {
        Ok(pair) => Ok(Zeroizing::new(pair.secret_key)),
        Err(error) if is_unsupported_encryption(&error) => Err(KeyFileError::OldEncryption {
            path: path.to_owned(),
        }),
        // A wrong passphrase yields bad padding or an invalid key. If the envelope parses, the
        // error lies in the decrypted data, so blame the passphrase.
        Err(_) if has_sound_envelope(&text) => Err(KeyFileError::WrongPassphrase {
            path: path.to_owned(),
        }),
        Err(error) => Err(not_a_key(error)),
    }
}

/// Reads a private key of any type, and returns it as unencrypted PEM.
///
/// # Errors
/// As [`read`]. The caller must check the key type.
pub fn read_pem(path: &Path, passphrase: Option<&str>) -> Result<Zeroizing<String>, KeyFileError> {
    let text = read_text(path)?;
    if !text.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----") {
        return Ok(text);
    }
    let path = path.to_owned();
    let Some(passphrase) = passphrase else {
        return Err(KeyFileError::PassphraseNeeded { path });
    };
    let not_a_key = |reason: String| KeyFileError::NotAKey {
        path: path.clone(),
        reason,
    };
    let (_, document) =
        SecretDocument::from_pem(&text).map_err(|error| not_a_key(error.to_string()))?;
    let envelope = EncryptedPrivateKeyInfoRef::try_from(document.as_bytes());
    let envelope = envelope.map_err(|error| not_a_key(error.to_string()))?;
    let key = match decrypt_with(passphrase, |it| envelope.decrypt(it)) {
        Ok(key) => key,
        Err(error) if is_unsupported_encryption(&error) => {
            return Err(KeyFileError::OldEncryption { path });
        }
        Err(_) => return Err(KeyFileError::WrongPassphrase { path }),
    };
    let pem = key.to_pem("PRIVATE KEY", LineEnding::LF);
    pem.map_err(|error| not_a_key(error.to_string()))
}

/// Whether the error means an unsupported encryption scheme, such as that of OpenSSL 1.0.
fn is_unsupported_encryption(error: &pkcs8::Error) -> bool {
    use pkcs8::pkcs5::Error::{AlgorithmParametersInvalid, UnsupportedAlgorithm};
    matches!(
        error,
        pkcs8::Error::EncryptedPrivateKey(
            UnsupportedAlgorithm { .. } | AlgorithmParametersInvalid { .. }
        )
    )
}

fn has_sound_envelope(pem: &str) -> bool {
    let Ok((label, document)) = SecretDocument::from_pem(pem) else {
        return false;
    };
    label == "ENCRYPTED PRIVATE KEY"
        && EncryptedPrivateKeyInfoRef::try_from(document.as_bytes()).is_ok()
}

fn read_text(path: &Path) -> Result<Zeroizing<String>, KeyFileError> {
    let failed = |source| KeyFileError::Read {
        path: path.to_owned(),
        source,
    };
    let metadata = fs::metadata(path).map_err(failed)?;
    // On a stick, chmod would have no effect.
    if let Some(mode) = system::shared_mode(&metadata)
        && !system::has_fixed_mode(path)
    {
        return Err(KeyFileError::TooOpen {
            path: path.to_owned(),
            mode,
        });
    }
    let not_a_key = |reason: &str| KeyFileError::NotAKey {
        path: path.to_owned(),
        reason: reason.to_owned(),
    };
    if !metadata.is_file() || metadata.len() > FILE_BYTES_MAX {
        return Err(not_a_key("not a regular file, or too large for a key file"));
    }
    let bytes = Zeroizing::new(retrying::read(path).map_err(failed)?);
    let text = saved_text::decode(&*bytes).map_err(|_| not_a_key("not a text file"))?;
    Ok(Zeroizing::new(text))
}

/// The first line of a passphrase file.
///
/// # Errors
/// Any I/O error, or `InvalidData` if the file is not text.
pub fn read_passphrase(path: &Path) -> io::Result<Zeroizing<String>> {
    let bytes = Zeroizing::new(retrying::read(path)?);
    let text = Zeroizing::new(saved_text::decode(&*bytes)?);
    Ok(Zeroizing::new(
        text.lines().next().unwrap_or_default().to_owned(),
    ))
}

/// Also tries the passphrase's other form. Version 0.6 and earlier took a file's byte order mark
/// for a part of it, and UTF-16 without that mark is read with its zeros.
fn decrypt_with<T, E>(passphrase: &str, decrypt: impl Fn(&str) -> Result<T, E>) -> Result<T, E> {
    decrypt(passphrase).or_else(|error| {
        let other = Zeroizing::new(if passphrase.contains('\0') {
            passphrase.replace(['\0', '\r'], "")
        } else {
            [saved_text::MARK, passphrase].concat()
        });
        decrypt(&other).map_err(|_| error)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};

    /// `openssl pkcs8 -topk8 -v2 aes-256-cbc -v2prf hmacWithSHA1`, the default PRF of version 1.0.
    const OLD: &str = "-----BEGIN ENCRYPTED PRIVATE KEY-----
MIGNMEkGCSqGSIb3DQEFDTA8MBsGCSqGSIb3DQEFDDAOBAhmVzYyqETynwICCAAw
HQYJYIZIAWUDBAEqBBCiW5dmBapETOHFQm3nGOvRBEDUd+wX1dZIbdTMUUtKGzBs
quJ/QPWAJfgSvTB3Rr9MSkSa7V+gVF6m2Dj091ypTzp13hQmSAeyH5SrhHAc1KR4
-----END ENCRYPTED PRIVATE KEY-----
";

    #[test]
    fn legacy_key_encryption_error_suggests_converting_with_openssl() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("old.pem");
        fs::write(&path, OLD).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        for error in [
            read(&path, Some("x")).unwrap_err(),
            read_pem(&path, Some("x")).unwrap_err(),
        ] {
            assert!(error.to_string().contains("openssl pkcs8"), "{error}");
        }
    }

    #[test]
    fn keys_are_read_back_with_and_without_passphrase() {
        let folder = tempfile::tempdir().unwrap();
        let plain = folder.path().join("plain.pem");
        let key = generate(&plain, None).unwrap();
        assert_eq!(read(&plain, None).unwrap().public(), key.public());
        assert_eq!(read(&plain, Some("unused")).unwrap().public(), key.public());

        let secret = folder.path().join("secret.pem");
        let key = generate(&secret, Some("correct horse")).unwrap();
        assert!(is_encrypted(&secret).unwrap());
        assert_eq!(
            read(&secret, Some("correct horse")).unwrap().public(),
            key.public()
        );
        let error = read(&secret, Some("wrong horse")).unwrap_err();
        assert!(
            matches!(error, KeyFileError::WrongPassphrase { .. }),
            "{error}"
        );
        let error = read(&secret, None).unwrap_err();
        assert!(
            matches!(error, KeyFileError::PassphraseNeeded { .. }),
            "{error}"
        );
    }

    #[test]
    fn key_is_never_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("key.pem");
        let key = generate(&path, None).unwrap();
        assert!(matches!(
            generate(&path, None),
            Err(KeyFileError::Exists { .. })
        ));
        assert_eq!(read(&path, None).unwrap().public(), key.public());
        let left = fs::read_dir(folder.path()).unwrap().count();
        assert_eq!(left, 1, "no temporary file may be left");
    }

    #[test]
    fn key_file_accessible_to_other_users_is_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("key.pem");
        generate(&path, None).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, 0o600);
        for mode in [0o640, 0o604, 0o610] {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            let error = read(&path, None).unwrap_err();
            assert!(matches!(error, KeyFileError::TooOpen { .. }), "{error}");
        }
    }

    #[test]
    fn missing_or_malformed_key_file_gives_a_specific_error() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("key.pem");
        assert!(matches!(read(&path, None), Err(KeyFileError::Read { .. })));
        for content in [
            "",
            "hello",
            "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n",
            "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n",
        ] {
            let _ = fs::remove_file(&path);
            durable::create(&path, content.as_bytes()).unwrap();
            let error = read(&path, Some("x")).unwrap_err();
            assert!(
                matches!(error, KeyFileError::NotAKey { .. }),
                "{content:?}: {error}"
            );
        }
    }

    /// Runs `openssl`. If it is unavailable, prints why the test is skipped and returns `None`.
    fn openssl(arguments: &[&str]) -> Option<std::process::Output> {
        match std::process::Command::new("openssl")
            .args(arguments)
            .output()
        {
            Ok(output) => Some(output),
            Err(error) => {
                let _ = writeln!(
                    std::io::stderr(),
                    "skipped: no openssl on the path ({error})"
                );
                None
            }
        }
    }

    #[test]
    fn openssl_reads_plain_and_encrypted_key_files() {
        let folder = tempfile::tempdir().unwrap();
        for passphrase in [None, Some("correct horse")] {
            let path = folder.path().join(format!("{}.pem", passphrase.is_some()));
            let key = generate(&path, passphrase).unwrap();
            let password = format!("pass:{}", passphrase.unwrap_or("none"));
            let file = path.to_str().unwrap();
            let arguments = [
                "pkey", "-in", file, "-passin", &password, "-pubout", "-outform", "DER",
            ];
            let Some(output) = openssl(&arguments) else {
                return;
            };
            assert!(
                output.status.success(),
                "{}",
                String::from_utf8_lossy(&output.stderr)
            );
            // SubjectPublicKeyInfo of RFC 8410 ends in the 32 bytes of the key.
            assert_eq!(
                output.stdout.last_chunk::<32>(),
                Some(key.public().as_bytes())
            );
        }
    }

    #[test]
    fn keys_that_openssl_made_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("made.pem");
        let file = path.to_str().unwrap();
        let Some(output) = openssl(&["genpkey", "-algorithm", "ed25519", "-out", file]) else {
            return;
        };
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        let key = read(&path, None).unwrap();
        let arguments = ["pkey", "-in", file, "-pubout", "-outform", "DER"];
        let output = openssl(&arguments).unwrap();
        assert_eq!(
            output.stdout.last_chunk::<32>(),
            Some(key.public().as_bytes())
        );
    }
}

//! Ed25519 for browsers whose WebCrypto lacks it. `cli/verifier/make` builds this for wasm32 as
//! `node/app/pages/assets/signer.wasm`, which `signer.js` calls.
//!
//! The script calls `room`, writes a 32-byte seed and a message into the buffer, and reads the
//! result. As in the verifier's bridge, only the exported names count as unsafe.
#![allow(unsafe_code)]

use std::cell::RefCell;

use wattle_formats::keys::SigningKey;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Allocates the buffer for a seed and a message.
#[unsafe(no_mangle)]
pub extern "C" fn room(len: usize) -> *mut u8 {
    BUFFER.with_borrow_mut(|buffer| {
        *buffer = vec![0; len];
        buffer.as_mut_ptr()
    })
}

/// Returns the address of the public key, which the signature follows, and erases the input.
#[unsafe(no_mangle)]
pub extern "C" fn sign() -> *const u8 {
    BUFFER.with_borrow_mut(|buffer| {
        let (seed, message) = buffer.split_first_chunk().expect("the seed comes first");
        let key = SigningKey::from_seed(seed);
        let result = [&key.public().0[..], &key.sign(message).0].concat();
        buffer.fill(0);
        buffer.splice(.., result);
        buffer.as_ptr()
    })
}

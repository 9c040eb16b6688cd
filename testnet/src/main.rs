//! `wattle-testnet`: a whole park on one machine. All code is in the library, which can compile in
//! parallel with other packages, whereas a binary waits for all of them.

use std::process::ExitCode;

const VERSION: &str = wattle_version::version!();

fn main() -> ExitCode {
    wattle_testnet::program::main(VERSION)
}

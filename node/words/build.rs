//! With `WATTLE_LIVE_CATALOG` set, the Chinese catalog is read from the checkout at run time, so
//! that editing it rebuilds nothing. A feature would keep the tests from reusing the demo's build.

fn main() {
    println!("cargo::rerun-if-env-changed=WATTLE_LIVE_CATALOG");
    println!("cargo::rustc-check-cfg=cfg(live_catalog)");
    let is_debug = std::env::var("PROFILE").is_ok_and(|it| it == "debug");
    if is_debug && std::env::var_os("WATTLE_LIVE_CATALOG").is_some() {
        println!("cargo::rustc-cfg=live_catalog");
    }
}

//! Reads a node's pages as a browser that has signed in.

use ureq::Body;
use ureq::http::Response;
use wattle_testnet::park::wait_for;

use crate::patience::PATIENCE;

pub(crate) struct Session {
    node: String,
    cookie: String,
}

impl Session {
    /// Follows a link of `wattle open --print`.
    pub(crate) fn open(link: &str) -> Session {
        let login = get(link, "");
        let cookie = login.headers()["set-cookie"].to_str().unwrap();
        Session {
            node: link.split("/open").next().unwrap().to_owned(),
            cookie: cookie.split(';').next().unwrap().to_owned(),
        }
    }

    /// Waits until the page's figures are calculated.
    pub(crate) fn page(&self, path: &str) -> String {
        let url = format!("{}{path}", self.node);
        let calculated = || {
            let page = get(&url, &self.cookie).body_mut().read_to_string()?;
            Ok((!page.contains("are being calculated")).then_some(page))
        };
        wait_for("the page", PATIENCE, calculated).unwrap()
    }
}

fn get(url: &str, cookie: &str) -> Response<Body> {
    let request = ureq::get(url).header("cookie", cookie).config();
    request.proxy(None).max_redirects(0).build().call().unwrap()
}

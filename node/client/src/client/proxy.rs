//! Forward proxies.

use std::fmt;

/// An HTTP proxy that tunnels connections with `CONNECT`. TLS still ends at the node.
#[derive(Debug, Clone)]
pub struct Proxy(pub(super) ureq::Proxy);

impl Proxy {
    /// Parses `http://[USER:PASSWORD@]HOST[:PORT]`; `None` for anything else.
    pub fn parse(url: &str) -> Option<Proxy> {
        let proxy = Proxy::tunnel(url).ok()?;
        (proxy.protocol() == ureq::ProxyProtocol::Http).then_some(Proxy(proxy))
    }

    /// An agent would otherwise tunnel only its TLS connections.
    fn tunnel(url: &str) -> Result<ureq::Proxy, ureq::Error> {
        let parsed = ureq::Proxy::new(url)?;
        let mut builder = ureq::Proxy::builder(parsed.protocol())
            .host(parsed.host())
            .port(parsed.port());
        if let Some(username) = parsed.username() {
            builder = builder.username(username);
        }
        if let Some(password) = parsed.password() {
            builder = builder.password(password);
        }
        builder.force_tunnel(true).build()
    }
}

impl From<Proxy> for ureq::Proxy {
    fn from(proxy: Proxy) -> ureq::Proxy {
        proxy.0
    }
}

/// Host and port, without credentials.
impl fmt::Display for Proxy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.0.host(), self.0.port())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tunnel_keeps_the_address_and_the_credentials() {
        let proxy = Proxy::tunnel("http://li%40park:p%25%3Aw@[::1]:3128").unwrap();

        assert!(proxy.force_tunnel());
        assert_eq!((proxy.host(), proxy.port()), ("[::1]", 3128));
        assert_eq!(proxy.username(), Some("li@park"));
        assert_eq!(proxy.password(), Some("p%:w"));
    }
}

//! A static file server for the parks' exports, on loopback.

use std::path::PathBuf;

use axum::Router;
use axum::http::{StatusCode, Uri};
use axum::serve::ListenerExt;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;

/// Serves `root` at the returned URL until the runtime is dropped.
pub(super) fn serve(root: PathBuf) -> anyhow::Result<(Runtime, String)> {
    let runtime = Runtime::new()?;
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0"))?;
    let url = format!("http://{}", listener.local_addr()?);
    let files = Router::new().fallback(move |uri: Uri| async move {
        let path = uri.path().trim_start_matches('/');
        if path.contains("..") {
            return Err(StatusCode::NOT_FOUND);
        }
        tokio::fs::read(root.join(path))
            .await
            .map_err(|_| StatusCode::NOT_FOUND)
    });
    let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
    runtime.spawn(axum::serve(listener, files).into_future());
    Ok((runtime, url))
}

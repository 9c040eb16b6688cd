use super::*;
use std::io::Write as _;
use std::sync::{Arc, Mutex};
use wattle_formats::keys::SigningKey;
use wattle_formats::nodes::NodeRecord;
use wattle_market::point::BuildingId;

/// Messages, each with the node that it came from.
type Messages = Arc<Mutex<Vec<(NodeId, Vec<u8>)>>>;

/// A node's network, and the messages that it has received.
struct TestNode {
    outbound: Outbound,
    address: SocketAddr,
    messages: Messages,
    _stop: watch::Sender<bool>,
}

fn record(node: u64) -> NodeRecord {
    let key = SigningKey::from_seed(&[node as u8; 32]).public();
    NodeRecord {
        id: NodeId(node),
        building: BuildingId(1),
        transport: key,
        log: key,
        cosigner: key,
        batch: key,
        receipt: key,
    }
}

async fn listen(node: u64, peers: &[(u64, SocketAddr)]) -> TestNode {
    listen_on("127.0.0.1:0", node, peers).await
}

async fn listen_on(address: &str, node: u64, peers: &[(u64, SocketAddr)]) -> TestNode {
    let settings = Settings {
        names: Map::new(),
        transport_seed: Zeroizing::new([node as u8; 32]),
        network_key: [9; 32],
        listen: address.parse().unwrap(),
        own: NodeId(node),
        introduction: None,
        addresses: peers
            .iter()
            .map(|(node, at)| (NodeId(*node), *at))
            .collect(),
    };
    let messages = Messages::default();
    let hears = Arc::clone(&messages);
    let (stop, stopped) = watch::channel(false);
    let callback = Arc::new(move |event| {
        if let NetworkEvent::Message { from, bytes } = event {
            hears.lock().unwrap().push((from, bytes));
        }
    });
    let (outbound, address) = start(settings, callback, stopped).await.unwrap();
    outbound.set_peers((1..=2).filter(|id| *id != node).map(record).collect());
    TestNode {
        outbound,
        address,
        messages,
        _stop: stop,
    }
}

async fn wait_until(condition: impl Fn() -> bool) {
    let met = async {
        while !condition() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), met)
        .await
        .unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn messages_arrive_in_order_in_both_directions() {
    let first = listen(1, &[]).await;
    let second = listen(2, &[(1, first.address)]).await;
    wait_until(|| {
        !first.outbound.connected().is_empty() && !second.outbound.connected().is_empty()
    })
    .await;
    let sent: Vec<Vec<u8>> = (0..300u32)
        .map(|number| number.to_le_bytes().repeat(1 + number as usize % 900))
        .collect();
    for message in &sent {
        assert!(first.outbound.send(NodeId(2), message.clone()));
        assert!(second.outbound.send(NodeId(1), message.clone()));
    }
    for (heard, from) in [(&first, NodeId(2)), (&second, NodeId(1))] {
        wait_until(|| heard.messages.lock().unwrap().len() == sent.len()).await;
        let heard = heard.messages.lock().unwrap();
        let expected = sent.iter().map(|message| (from, message.clone()));
        assert!(heard.iter().cloned().eq(expected));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn peer_without_persistent_streams_is_reported_as_incompatible() {
    let node = listen(1, &[]).await;

    // Nothing accepts streams on a bare swarm.
    let mut peer = build(&Settings {
        names: Map::new(),
        transport_seed: Zeroizing::new([2; 32]),
        network_key: [9; 32],
        listen: "127.0.0.1:0".parse().unwrap(),
        own: NodeId(2),
        introduction: None,
        addresses: Map::new(),
    })
    .unwrap();
    peer.dial(multiaddr(node.address)).unwrap();
    tokio::spawn(peer.for_each(|_| async {}));

    wait_until(|| node.outbound.is_incompatible(NodeId(2))).await;
}

/// If only nodes that joined after the genesis lead, a new node knows nothing but their addresses.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_known_only_by_address_is_dialed_and_introduces_itself() {
    let (says, mut said) = mpsc::unbounded_channel();
    let callback: EventCallback = Arc::new(move |event: NetworkEvent| {
        if let NetworkEvent::Stranger { key, bytes } = event {
            says.send((key, bytes)).unwrap();
        }
    });
    let settings = |node: u64, peers: &[SocketAddr]| Settings {
        names: Map::new(),
        transport_seed: Zeroizing::new([node as u8; 32]),
        network_key: [9; 32],
        listen: "127.0.0.1:0".parse().unwrap(),
        own: NodeId(node),
        introduction: Some(vec![node as u8; 7]),
        addresses: peers.iter().map(|at| (NodeId(1), *at)).collect(),
    };
    let (_stop, stopped) = watch::channel(false);
    let nobody: EventCallback = Arc::new(|_: NetworkEvent| {});
    let older = start(settings(1, &[]), nobody, stopped.clone());
    let (older, address) = older.await.unwrap();
    older.set_peers(vec![record(2)]);
    let newer = start(settings(2, &[address]), callback, stopped);
    let (newer, _) = newer.await.unwrap();
    newer.set_peers(Vec::new());
    let heard = tokio::time::timeout(Duration::from_secs(20), said.recv());
    let (key, bytes) = heard.await.unwrap().unwrap();
    assert_eq!((key, bytes), (record(1).transport, vec![1; 7]));
    newer.set_peers(vec![record(1)]);
    wait_until(|| newer.connected() == [NodeId(1)] && older.connected() == [NodeId(2)]).await;
}

/// This matches the API's behavior for the same address.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ipv6_wildcard_listener_accepts_ipv4() {
    let Ok(probe) = std::net::TcpListener::bind("[::]:0") else {
        let _ = writeln!(
            std::io::stderr(),
            "skipped: IPv6 listener test: this machine has no IPv6"
        );
        return;
    };
    drop(probe);
    let first = listen_on("[::]:0", 1, &[]).await;
    let address = SocketAddr::from(([127, 0, 0, 1], first.address.port()));
    let second = listen(2, &[(1, address)]).await;
    wait_until(|| !second.outbound.connected().is_empty()).await;
}

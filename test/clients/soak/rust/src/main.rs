//! Runs one soak load with Rust's etcd-client (tonic) and its default settings: `soak LOAD HOST:PORT PREFIX SECONDS COUNT`. Prints one line of JSON.
mod session;

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use etcd_client::{Client, Error, GetOptions, PutOptions, WatchOptions};
use futures_util::stream::{self, StreamExt};
use tokio::sync::Semaphore;
use tokio::time::{sleep, sleep_until, timeout, Instant};

const EVENT_EVERY: Duration = Duration::from_millis(250);
const LAST_WITHIN: Duration = Duration::from_secs(60);
const LEASE_SECONDS: u64 = 30;
const GRANT_WIDTH: usize = 50;
const LARGE_BYTES: usize = 1_000_000;
const LARGE_EVERY: Duration = Duration::from_millis(200);

#[derive(Clone)]
struct Soak {
    client: Client,
    prefix: String,
    count: usize,
    until: Instant,
    calls: Arc<AtomicU64>,
    failures: Arc<Mutex<BTreeMap<String, u64>>>,
}

impl Soak {
    fn is_over(&self) -> bool {
        Instant::now() >= self.until
    }

    fn fail(&self, text: String) {
        *self.failures.lock().unwrap().entry(text).or_default() += 1;
    }

    /// Counts and awaits a call. Returns None if it failed.
    async fn call<T>(&self, what: &str, call: impl Future<Output = Result<T, Error>>) -> Option<T> {
        self.calls.fetch_add(1, Ordering::Relaxed);
        call.await.map_err(|error| self.fail(format!("{what}: {error}"))).ok()
    }

    async fn put(&self, name: &str, value: Vec<u8>, options: Option<PutOptions>) -> bool {
        let mut client = self.client.clone();
        self.call("put", client.put(format!("{}/{name}", self.prefix), value, options)).await.is_some()
    }

    async fn value(&self, name: &str) -> Option<Vec<u8>> {
        let mut client = self.client.clone();
        let response = self.call("get", client.get(format!("{}/{name}", self.prefix), None)).await?;
        response.kvs().first().map(|kv| kv.value().to_vec())
    }

    /// Puts increasing numbers to one key, which must hold the last number at the end.
    async fn write(&self, name: String) {
        let (mut number, mut last) = (0, None);
        while !self.is_over() {
            number += 1;
            if self.put(&name, number.to_string().into_bytes(), None).await {
                last = Some(number.to_string().into_bytes());
            }
        }
        if self.value(&name).await != last {
            self.fail("a key does not hold the last value written".into());
        }
    }

    async fn writers(&self) {
        stream::iter(0..self.count).for_each_concurrent(None, |index| self.write(index.to_string())).await;
    }

    /// The crate opens one stream per watcher. Each watcher must see every number that is put, exactly once and in order.
    async fn watchers(&self) {
        let created = Arc::new(Semaphore::new(0));
        let watching: Vec<_> = (0..self.count)
            .map(|_| {
                let (soak, created) = (self.clone(), created.clone());
                tokio::spawn(async move { soak.watch(&created).await })
            })
            .collect();
        if timeout(LAST_WITHIN, created.acquire_many(self.count as u32)).await.is_err() {
            self.fail("not every watcher was created".into());
        }
        let mut number = 1;
        while !self.is_over() {
            self.put(&(number % 10).to_string(), number.to_string().into_bytes(), None).await;
            number += 1;
            sleep(EVENT_EVERY).await;
        }
        self.put("end", number.to_string().into_bytes(), None).await;
        let end = Instant::now() + LAST_WITHIN;
        for watcher in watching {
            if tokio::time::timeout_at(end, watcher).await.is_err() {
                self.fail("a watcher did not see the last event".into());
            }
        }
    }

    async fn watch(&self, created: &Semaphore) {
        let mut client = self.client.clone();
        let options = WatchOptions::new().with_prefix();
        let Some(mut responses) = self.call("watch", client.watch(format!("{}/", self.prefix), Some(options))).await else { return };
        let (mut seen, last) = (0, format!("{}/end", self.prefix).into_bytes());
        loop {
            let response = match responses.message().await {
                Ok(Some(response)) => response,
                Ok(None) => return self.fail("a watch ended before the last event".into()),
                Err(error) => return self.fail(format!("watch: {error}")),
            };
            if response.created() {
                created.add_permits(1);
            }
            if response.canceled() {
                self.fail(format!("a watcher was canceled: {}", response.cancel_reason()));
            }
            for kv in response.events().iter().filter_map(|event| event.kv()) {
                self.calls.fetch_add(1, Ordering::Relaxed);
                let number: u64 = kv.value_str().unwrap_or_default().parse().unwrap_or_default();
                if number != seen + 1 {
                    self.fail("a watcher missed an event, or got one twice or out of order".into());
                }
                seen = number;
                if kv.key() == last {
                    return;
                }
            }
        }
    }

    /// The crate keeps each lease alive on its own stream. Each lease has one key, and all keys must still exist at the end.
    async fn leases(&self) {
        stream::iter(0..self.count).for_each_concurrent(GRANT_WIDTH, |index| self.grant(index)).await;
        sleep_until(self.until).await;
        let mut client = self.client.clone();
        let options = GetOptions::new().with_prefix().with_count_only();
        if let Some(response) = self.call("count", client.get(format!("{}/", self.prefix), Some(options))).await {
            if response.count() != self.count as i64 {
                self.fail(format!("only {} of {} leased keys exist", response.count(), self.count));
            }
        }
    }

    async fn grant(&self, index: usize) {
        let mut client = self.client.clone();
        let Some(lease) = self.call("lease grant", client.lease_grant(LEASE_SECONDS as i64, None)).await else { return };
        self.put(&index.to_string(), b"held".to_vec(), Some(PutOptions::new().with_lease(lease.id()))).await;
        let Some((mut keeper, mut responses)) = self.call("keep alive", client.lease_keep_alive(lease.id())).await else { return };
        let soak = self.clone();
        tokio::spawn(async move {
            loop {
                soak.call("keep alive", keeper.keep_alive()).await;
                match responses.message().await {
                    Ok(Some(response)) if response.ttl() > 0 => sleep(Duration::from_secs(LEASE_SECONDS / 3)).await,
                    Ok(_) => return soak.fail("a lease was lost".into()),
                    Err(error) => return soak.fail(format!("keep alive: {error}")),
                }
            }
        });
    }

    /// Puts values of 1 MB and reads them back.
    async fn large(&self) {
        let mut number = 0;
        while !self.is_over() {
            let (name, value) = ((number % self.count).to_string(), vec![number as u8; LARGE_BYTES]);
            self.put(&name, value.clone(), None).await;
            if self.value(&name).await != Some(value) {
                self.fail("a large value differs from the value written".into());
            }
            number += 1;
            sleep(LARGE_EVERY).await;
        }
    }
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let args: Vec<String> = std::env::args().collect();
    if args.len() == 5 && args[1] == "session" {
        return session::run(&args[2], &args[3], &args[4]).await;
    }
    let [_, load, address, prefix, seconds, count] = args.as_slice() else {
        panic!("usage: soak writers|watchers|leases|large HOST:PORT PREFIX SECONDS COUNT");
    };
    let soak = Soak {
        client: Client::connect([address], None).await?,
        prefix: prefix.clone(),
        count: count.parse().expect("a count"),
        until: Instant::now() + Duration::from_secs_f64(seconds.parse().expect("seconds")),
        calls: Arc::default(),
        failures: Arc::default(),
    };
    match load.as_str() {
        "writers" => soak.writers().await,
        "watchers" => soak.watchers().await,
        "leases" => soak.leases().await,
        "large" => soak.large().await,
        _ => panic!("no such load: {load}"),
    }
    let failures: Vec<String> = soak.failures.lock().unwrap().iter().map(|(text, count)| format!("{text:?}:{count}")).collect();
    println!("{{\"calls\":{},\"failures\":{{{}}}}}", soak.calls.load(Ordering::Relaxed), failures.join(","));
    std::process::exit(0);
}

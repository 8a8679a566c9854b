//! Executes the commands of session.ts with Rust's etcd-client. The crate does not resume a stream, and neither does this program.
use std::time::Duration;

use etcd_client::{Client, ConnectOptions, Error, PutOptions};
use tokio::io::{stdin, AsyncBufReadExt, BufReader};
use tokio::time::sleep;

pub async fn run(endpoints: &str, user: &str, password: &str) -> Result<(), Error> {
    let endpoints: Vec<&str> = endpoints.split(',').collect();
    let client = Client::connect(endpoints, Some(ConnectOptions::new().with_user(user, password))).await?;
    let mut lines = BufReader::new(stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        tokio::spawn(execute(client.clone(), line));
    }
    Ok(())
}

async fn execute(client: Client, line: String) {
    let fields: Vec<&str> = line.split(' ').collect();
    let key = fields[1];
    println!("done {key}");
    let result = match fields[0] {
        "watch" => watch(client, key).await,
        "lease" => hold_lease(client, key, fields[2].parse().expect("a TTL")).await,
        command => panic!("no such command: {command}"),
    };
    if let Err(error) = result {
        println!("error {key} {error}");
    }
}

async fn watch(mut client: Client, key: &str) -> Result<(), Error> {
    let mut responses = client.watch(key, None).await?;
    while let Some(response) = responses.message().await? {
        if response.canceled() {
            println!("error {key} {}", response.cancel_reason());
        }
        for kv in response.events().iter().filter_map(|event| event.kv()) {
            println!("event {key} {}", kv.value_str()?);
        }
    }
    Ok(())
}

async fn hold_lease(mut client: Client, key: &str, ttl: u64) -> Result<(), Error> {
    let id = client.lease_grant(ttl as i64, None).await?.id();
    client.put(key, "held", Some(PutOptions::new().with_lease(id))).await?;
    let (mut keeper, mut responses) = client.lease_keep_alive(id).await?;
    loop {
        sleep(Duration::from_secs(ttl / 3)).await;
        keeper.keep_alive().await?;
        responses.message().await?;
    }
}

"""Runs one watch with etcd3gw, and prints the number of events that it received.

The arguments are the port and the case. For TLS, the CA, the certificate and the key follow.
"""
import queue
import sys

import etcd3gw
from etcd3gw.watch import Watcher

TIMEOUT_SECONDS = 30
port, case, *files = sys.argv[1:]
tls = dict(zip(("ca_cert", "cert_cert", "cert_key"), files), protocol="https") if files else {}
client = etcd3gw.client(host="127.0.0.1", port=int(port), api_path="/v3/", **tls)
prefix = case + "/"
events = queue.Queue()


def watch(**options):
    return Watcher(client, prefix, events.put, range_end=case + "0", **options)


def put(count, size):
    for i in range(count):
        client.put(prefix + str(i), "v" * size)


if case == "large-values":
    watcher = watch()
    put(1, 270_000)
    put(1, 1_000_000)
elif case == "resumed":
    put(300, 1_000)
    watcher = watch(start_revision=1)
elif case == "large-revision":
    put(30, 1_000_000)
    watcher = watch(prev_kv=True)
    client.delete_prefix(prefix)

client.put(prefix + "last", "last")
received = 0
try:
    while events.get(timeout=TIMEOUT_SECONDS)["kv"].get("value") != b"last":
        received += 1
    print(received)
except queue.Empty:
    print("silent after", received)
watcher.stop()

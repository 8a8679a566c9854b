"""32 grpcio watchers that ping every 2 s, which Go's client cannot be configured to do.

The server disconnects each watcher, which then reconnects at once. Fails if a watcher cannot connect, or is never
disconnected. Usage: short-keepalive.py HOST:PORT
"""
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc
from etcd3 import etcdrpc

WATCHERS = 32
DISCONNECTIONS = 2
OPTIONS = [
    ('grpc.keepalive_time_ms', 2000),
    ('grpc.http2.max_pings_without_data', 0),
    ('grpc.use_local_subchannel_pool', 1),
    ('grpc.enable_http_proxy', 0),
]


def watch(_):
    request = etcdrpc.WatchRequest(create_request=etcdrpc.WatchCreateRequest(key=b'unchanged'))
    for disconnections in range(DISCONNECTIONS + 1):
        with grpc.insecure_channel(sys.argv[1], OPTIONS) as channel:
            responses = etcdrpc.WatchStub(channel).Watch(iter([request]), timeout=40)
            assert next(responses).created
            if disconnections < DISCONNECTIONS:
                assert responses.code() == grpc.StatusCode.UNAVAILABLE, responses.details()


with ThreadPoolExecutor(WATCHERS) as pool:
    list(pool.map(watch, range(WATCHERS)))

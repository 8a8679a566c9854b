"""Executes the commands of session.ts with python3-etcd3, which connects to only one endpoint."""
import sys
import threading
import time
from urllib.parse import urlsplit

import etcd3
import grpc


def report(*fields):
    # A single write keeps the lines of different threads apart.
    sys.stdout.write(' '.join(str(field).replace('\n', ' ') for field in fields) + '\n')
    sys.stdout.flush()


def start_watch(client, key):
    def on_response(response):
        if isinstance(response, Exception):
            report('error', key, response)
            return
        for event in response.events:
            report('event', key, event.value.decode())

    client.add_watch_callback(key, on_response)


def hold_lease(client, key, ttl):
    lease = client.lease(int(ttl))
    client.put(key, 'held', lease=lease)

    def renew():
        while True:
            time.sleep(int(ttl) / 3)
            try:
                lease.refresh()
            except Exception as error:
                report('error', key, error)

    threading.Thread(target=renew, daemon=True).start()


def main():
    endpoints, user, password = sys.argv[2:]
    url = urlsplit(endpoints.split(',')[0])
    client = etcd3.client(url.hostname, url.port, user=user, password=password)
    # The library sends its token both as metadata and as call credentials. gRPC rejects the latter without TLS.
    client.call_credentials = client.watcher._credentials = None
    for line in sys.stdin:
        command, key, *arguments = line.split()
        # A call fails at once during gRPC's reconnect backoff, whose length depends on how long the restart took.
        grpc.channel_ready_future(client.channel).result()
        try:
            {'watch': start_watch, 'lease': hold_lease}[command](client, key, *arguments)
        except Exception as error:
            report('error', key, error)
        report('done', key)


main()

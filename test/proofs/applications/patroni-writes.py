"""Writes at each member with Patroni's v2 store class, and prints whether it could stay there. The argument is the section `etcd`, as JSON."""
import json
import sys

from patroni.dcs import get_dcs

section = json.loads(sys.argv[1])
urls = ["https://" + host for host in section["hosts"]]
store = get_dcs({"scope": "writes", "name": "writer", "ttl": 60, "retry_timeout": 30, "etcd": section})
for url in urls:
    store._client.set_base_uri(url)
    print(store.touch_member({}) and store._client.base_uri == url)

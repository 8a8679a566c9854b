// The jobs of the JSON gateway and of the monitoring paths.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The default transport keeps only two idle connections, so most requests of many clients would open a new one.
var keepAlive = &http.Transport{MaxIdleConnsPerHost: 1000}

// JSON encodes a []byte in base64, as the gateway expects it.
type fields map[string]any

var httpWorks = map[string]work{
	"metrics": pageWork("/metrics", "etcd_server_has_leader 1"),
	"health":  pageWork("/health", `"health":"true"`),
	"readyz":  pageWork("/readyz", "ok"),
	"version": pageWork("/version", "etcdserver"),
	"gateway-put": func(j *job) step {
		return func(_, i int) {
			j.post("kv/put", fields{"key": []byte(j.cycledKey(i)), "value": []byte(j.value)}, `"revision"`, 1)
		}
	},
	"gateway-get": func(j *job) step {
		j.fillOnce(j.cycledKeys())
		return func(_, i int) { j.post("kv/range", fields{"key": []byte(j.cycledKey(i))}, `"value"`, 1) }
	},
	"gateway-list": func(j *job) step {
		j.fillOnce(j.Items)
		end := []byte(clientv3.GetPrefixRangeEnd(j.Prefix))
		return func(_, i int) {
			j.post("kv/range", fields{"key": []byte(j.Prefix + "-" + j.key(i)), "range_end": end}, `"value"`, j.Items)
		}
	},
	"gateway-txn": func(j *job) step {
		j.fillOnce(1)
		key := []byte(j.key(0))
		txn := fields{
			"compare": []fields{{"key": key, "target": "VERSION", "result": "GREATER", "version": 0}},
			"success": []fields{{"request_put": fields{"key": key, "value": []byte(j.value)}}},
		}
		return func(_, _ int) { j.post("kv/txn", txn, `"succeeded":true`, 1) }
	},
	"gateway-watch": func(j *job) step {
		client := j.v3()
		create := must(json.Marshal(fields{"create_request": fields{"key": []byte(j.key(0))}}))
		lines := bufio.NewReader(j.request("POST", "/v3/watch", create).Body)
		expectCount(must(lines.ReadBytes('\n')), `"created":true`, 1)
		return func(_, _ int) {
			must(client.Put(j.ctx, j.key(0), j.value))
			expectCount(must(lines.ReadBytes('\n')), `"value"`, 1)
		}
	},
	// The Lock service runs in the server, unlike the lock of etcd's client.
	"gateway-lock": func(j *job) step {
		leases := j.grant(1)
		j.finish = func() { j.revoke(leases) }
		return func(_, _ int) {
			var lock struct{ Key []byte }
			succeed(json.Unmarshal(j.post("lock/lock", fields{"name": []byte(j.Prefix + "lock"), "lease": fmt.Sprint(leases[0])}, `"key"`, 1), &lock))
			j.post("lock/unlock", fields{"key": lock.Key}, `"revision"`, 1)
		}
	},
}

func pageWork(path, wanted string) work {
	return func(j *job) step {
		return func(_, _ int) {
			expect(bytes.Contains(readBody(j.request("GET", path, nil)), []byte(wanted)), "%s lacks %s", path, wanted)
		}
	}
}

// post counts a text in the response instead of decoding it, so that the client's CPU does not dominate the time.
func (j *job) post(method string, request fields, wanted string, count int) []byte {
	body := readBody(j.request("POST", "/v3/"+method, must(json.Marshal(request))))
	expectCount(body, wanted, count)
	return body
}

// request returns as soon as the headers have arrived.
func (j *job) request(method, path string, body []byte) *http.Response {
	response := must(keepAlive.RoundTrip(must(http.NewRequestWithContext(j.ctx, method, "http://"+j.Endpoint+path, bytes.NewReader(body)))))
	if response.StatusCode != http.StatusOK {
		expect(false, "%s: %s: %.200s", path, response.Status, readBody(response))
	}
	return response
}

func readBody(response *http.Response) []byte {
	defer response.Body.Close()
	return must(io.ReadAll(response.Body))
}

func expectCount(body []byte, wanted string, count int) {
	equal("occurrences of "+wanted, bytes.Count(body, []byte(wanted)), count)
}

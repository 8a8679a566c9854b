// Writes and watches with etcd's Go client until SIGTERM: `leader-stops ENDPOINT...`. The program retries nothing by itself. At the end, it
// prints one line of JSON with the errors that the client has reported.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	watchers = 30
	writers  = 6
	putPause = 5 * time.Millisecond
	timeout  = 30 * time.Second
	key      = "written"
	// The last value. A watcher is done when it has seen this value.
	lastValue = "end"
)

var (
	lock     sync.Mutex
	failures = map[string]int{}
	puts     atomic.Int64
)

func main() {
	signaled, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	// A new store has revision 1, and every later revision is a put of the key.
	var watching, writing sync.WaitGroup
	for range watchers {
		client := connect()
		watching.Go(func() { watch(client, 2) })
	}
	for index := range writers {
		client := connect()
		writing.Go(func() {
			for signaled.Err() == nil {
				put(client, "v", index%2 == 0)
				time.Sleep(putPause)
			}
		})
	}
	fmt.Println("started")
	writing.Wait()
	put(connect(), lastValue, false)
	watching.Wait()
	json.NewEncoder(os.Stdout).Encode(map[string]any{"puts": puts.Load(), "failures": failures})
}

func connect() *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:], Logger: zap.NewNop()})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	return client
}

func put(client *clientv3.Client, value string, requiresLeader bool) {
	call, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if requiresLeader {
		call = clientv3.WithRequireLeader(call)
	}
	if _, err := client.Put(call, key, value); err != nil {
		fail("put: " + err.Error())
	} else {
		puts.Add(1)
	}
}

// watch must receive every revision from `next` on. It reopens a watch that has ended, so that each further stop can end it again.
func watch(client *clientv3.Client, next int64) {
	for {
		var reason error
		for response := range client.Watch(clientv3.WithRequireLeader(context.Background()), key, clientv3.WithRev(next)) {
			reason = response.Err()
			for _, event := range response.Events {
				if event.Kv.ModRevision != next {
					fail("watch: a revision is missing or repeated")
				}
				next = event.Kv.ModRevision + 1
				if string(event.Kv.Value) == lastValue {
					return
				}
			}
		}
		fail(fmt.Sprint("watch: ended: ", reason))
		time.Sleep(time.Second)
	}
}

func fail(what string) {
	lock.Lock()
	defer lock.Unlock()
	failures[what]++
}

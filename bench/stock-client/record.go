// Records every request of a background load, for bench/leadership to evaluate. Each request is one call of clientv3,
// and is never repeated here.
package main

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	recordPrefix = "/record/"
	// The last put of a recording. A watcher that has received it is complete.
	endKey = recordPrefix + "end"
	// Enough keys that few requests overlap on one key during an outage, which keeps the linearizability check cheap.
	recordKeys   = 256
	recordLeases = 4
	leaseSeconds = 60
	// Shorter than the leases of common locks and elections.
	heldLeaseSeconds = 5
)

// route is a Poisson stream of requests of one kind: put, get or renew.
type route struct {
	Kind      string   `json:"kind"`
	Endpoints []string `json:"endpoints"`
	Rate      float64  `json:"rate"`
	// If set, a member that has had no leader for some time fails the request, instead of holding it until the timeout.
	RequiresLeader bool `json:"requiresLeader"`
}

// operation is one request. Its times are in milliseconds since the Unix epoch.
type operation struct {
	Kind     string `json:"kind"`
	Endpoint string `json:"endpoint"`
	Key      int64  `json:"key"`
	// The unique value of a put, or the value that a get returned. It is empty for a missing key.
	Value string  `json:"value"`
	Sent  float64 `json:"sent"`
	Done  float64 `json:"done"`
	Error string  `json:"error"`
}

type recording struct {
	Operations []operation `json:"operations"`
	// The values of all puts in the store's history, in the order of their revisions.
	Applied []string `json:"applied"`
	// The values that each watcher received.
	Watched [][]string `json:"watched"`
	// The number of held leases that expired, or that their client gave up.
	LostLeases int64 `json:"lostLeases"`
}

type recorder struct {
	seed    uint64
	began   time.Time
	clients map[string][]*clientv3.Client
	leases  []clientv3.LeaseID
	// Stops the current routes.
	cancel  context.CancelFunc
	senders sync.WaitGroup
	slots   chan struct{}
	puts    atomic.Int64
	lost    atomic.Int64
	// One more than the key of the latest acknowledged put, or 0 if a get has taken it.
	fresh        atomic.Int64
	watchers     []chan []string
	watchContext context.Context
	stopWatchers context.CancelFunc
	mutex        sync.Mutex
	inFlight     map[chan struct{}]bool
	operations   []operation
}

func newRecorder(seed uint64) *recorder {
	r := &recorder{seed: seed, began: time.Now(), cancel: func() {}, slots: make(chan struct{}, inFlightMax)}
	r.clients, r.inFlight, r.operations = map[string][]*clientv3.Client{}, map[chan struct{}]bool{}, []operation{}
	r.watchContext, r.stopWatchers = context.WithCancel(context.Background())
	return r
}

// route replaces the current routes. It connects first, so that the load has no gap. Each route uses c.Clients clients.
func (r *recorder) route(c command) {
	pools := make([][]*clientv3.Client, len(c.Routes))
	for at, each := range c.Routes {
		for i := range c.Clients {
			pools[at] = append(pools[at], r.client(each.Endpoints[i%len(each.Endpoints)], i/len(each.Endpoints)))
		}
		for each.Kind == "renew" && len(r.leases) < recordLeases {
			ctx, cancel := context.WithTimeout(context.Background(), seconds(c.Timeout))
			lease, err := pools[at][0].Grant(ctx, leaseSeconds)
			cancel()
			check(err)
			r.leases = append(r.leases, lease.ID)
		}
	}
	r.cancel()
	r.senders.Wait()
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	for at, each := range c.Routes {
		r.seed++
		random := rand.New(rand.NewPCG(r.seed, 0))
		r.senders.Go(func() { r.send(ctx, each, pools[at], random, seconds(c.Timeout)) })
	}
}

// client returns a connected client of the endpoint. Each client has its own connection.
func (r *recorder) client(endpoint string, index int) *clientv3.Client {
	for len(r.clients[endpoint]) <= index {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()})
		check(err)
		r.clients[endpoint] = append(r.clients[endpoint], client)
	}
	client := r.clients[endpoint][index]
	// After a restart of the member, gRPC's reconnect backoff would otherwise count as an outage.
	client.ActiveConnection().ResetConnectBackoff()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	_, err := client.Get(ctx, endKey, clientv3.WithSerializable())
	check(err)
	return client
}

func (r *recorder) send(ctx context.Context, each route, pool []*clientv3.Client, random *rand.Rand, timeout time.Duration) {
	next := time.Now()
	for i := 0; ; i++ {
		next = next.Add(seconds(random.ExpFloat64() / each.Rate))
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(next)):
		}
		r.slots <- struct{}{}
		done, choice := make(chan struct{}), random.Int64N(recordKeys)
		r.mutex.Lock()
		r.inFlight[done] = true
		r.mutex.Unlock()
		go func() {
			o := r.call(each, pool[i%len(pool)], choice, timeout)
			r.mutex.Lock()
			defer r.mutex.Unlock()
			r.operations = append(r.operations, o)
			delete(r.inFlight, done)
			close(done)
			<-r.slots
		}()
	}
}

func (r *recorder) call(each route, client *clientv3.Client, choice int64, timeout time.Duration) operation {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if each.RequiresLeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	kind := each.Kind
	o := operation{Kind: kind, Endpoint: client.Endpoints()[0], Key: choice}
	var err error
	switch kind {
	case "put":
		count := r.puts.Add(1)
		o.Key, o.Value, o.Sent = count%recordKeys, fmt.Sprint(count), r.now()
		_, err = client.Put(ctx, fmt.Sprint(recordPrefix, o.Key), o.Value)
	case "get":
		// A stale read is most likely on the key that was written last.
		if fresh := r.fresh.Swap(0); fresh > 0 {
			o.Key = fresh - 1
		}
		o.Sent = r.now()
		var response *clientv3.GetResponse
		if response, err = client.Get(ctx, fmt.Sprint(recordPrefix, o.Key)); err == nil && len(response.Kvs) > 0 {
			o.Value = string(response.Kvs[0].Value)
		}
	case "renew":
		o.Sent = r.now()
		_, err = client.KeepAliveOnce(ctx, r.leases[choice%recordLeases])
	default:
		check(fmt.Errorf("unknown kind %q", kind))
	}
	o.Done = r.now()
	if err != nil {
		o.Error = err.Error()
	} else if kind == "put" {
		r.fresh.Store(o.Key + 1)
	}
	return o
}

// now follows the monotonic clock.
func (r *recorder) now() float64 {
	return float64(r.began.Add(time.Since(r.began)).UnixMicro()) / 1e3
}

// drain waits for the requests that are in flight now, but no longer than limit.
func (r *recorder) drain(limit time.Duration) {
	r.mutex.Lock()
	pending := slices.Collect(maps.Keys(r.inFlight))
	r.mutex.Unlock()
	deadline := time.After(limit)
	for _, done := range pending {
		select {
		case <-done:
		case <-deadline:
			return
		}
	}
}

// watch starts c.Watchers watchers of the whole history, each on its own connection. Like those of Kubernetes, they
// end if their member has no leader.
func (r *recorder) watch(c command) {
	for i := range c.Watchers {
		client, values := r.client(c.Endpoints[0], i), make(chan []string, 1)
		r.watchers = append(r.watchers, values)
		go func() { values <- watchUntilEnd(clientv3.WithRequireLeader(r.watchContext), client) }()
	}
}

// holdLease keeps a short lease alive on c.Endpoints[0], as the holder of a lock does.
func (r *recorder) holdLease(c command) {
	client := r.client(c.Endpoints[0], 0)
	lease, err := client.Grant(r.watchContext, heldLeaseSeconds)
	check(err)
	renewals, err := client.KeepAlive(r.watchContext, lease.ID)
	check(err)
	go func() {
		for range renewals {
		}
		r.lost.Add(1)
	}()
}

// watchUntilEnd returns the values received so far if the watch fails or is canceled.
func watchUntilEnd(ctx context.Context, client *clientv3.Client) []string {
	values := []string{}
	for response := range client.Watch(ctx, recordPrefix, clientv3.WithPrefix(), clientv3.WithRev(1)) {
		for _, event := range response.Events {
			if string(event.Kv.Key) == endKey {
				return values
			}
			values = append(values, string(event.Kv.Value))
		}
	}
	return values
}

// finish ends the load, and reads the store's history from c.Endpoints[0].
func (r *recorder) finish(c command) recording {
	r.route(command{})
	r.drain(2 * seconds(c.Timeout))
	time.AfterFunc(3*seconds(c.Timeout), r.stopWatchers)
	client := r.client(c.Endpoints[0], 0)
	_, err := client.Put(r.watchContext, endKey, "")
	check(err)
	all := recording{Operations: r.operations, Watched: [][]string{}, LostLeases: r.lost.Load()}
	all.Applied = watchUntilEnd(r.watchContext, client)
	for _, values := range r.watchers {
		all.Watched = append(all.Watched, <-values)
	}
	return all
}

// A fleet is up to 100,000 watchers that stay open between loads. It uses the Watch stubs on clientv3's connections,
// because clientv3's own watchers buffer without limit, and so could not be slow.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// The smallest flow-control window that gRPC allows.
const slowWindowBytes = 64 << 10

type fleet struct {
	command
	began time.Time
	// Signaled when no event is outstanding.
	complete chan struct{}
	mutex    sync.Mutex
	expected int
	// One for each event of the current load, from the sending of its put.
	latencies []time.Duration
}

// openFleet spreads c.Watchers watchers evenly over c.Keys keys. c.Slow more never read, on connections of their own.
func (d *driver) openFleet(c command) *fleet {
	if c.Watchers%c.Keys != 0 {
		check(fmt.Errorf("%d watchers cannot be spread evenly over %d keys", c.Watchers, c.Keys))
	}
	f := &fleet{command: c, began: time.Now(), complete: make(chan struct{}, 1)}
	var group sync.WaitGroup
	open := func(count int, read func(pb.Watch_WatchClient), options ...grpc.DialOption) {
		for first := 0; first < min(count, c.Connections*c.PerStream); first += c.PerStream {
			client := d.dial(c.Endpoints[0], c, options...)
			group.Go(func() {
				for lo := first; lo < count; lo += c.Connections * c.PerStream {
					go read(f.openStream(client, lo, min(lo+c.PerStream, count)))
				}
			})
		}
	}
	open(c.Watchers, f.read)
	open(c.Slow, func(pb.Watch_WatchClient) {}, grpc.WithStaticStreamWindowSize(slowWindowBytes))
	group.Wait()
	return f
}

func (f *fleet) openStream(client *clientv3.Client, lo, hi int) pb.Watch_WatchClient {
	defer time.AfterFunc(bulkTimeout, func() { check(fmt.Errorf("watcher %d was not created in time", lo)) }).Stop()
	stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(context.Background(), anyResponseSize)
	check(err)
	for i := lo; i < hi; i++ {
		create := &pb.WatchCreateRequest{Key: []byte(f.key(i % f.Keys))}
		check(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}))
	}
	for range hi - lo {
		receive(stream)
	}
	return stream
}

func receive(stream pb.Watch_WatchClient) *pb.WatchResponse {
	response, err := stream.Recv()
	check(err)
	if response.Canceled {
		check(fmt.Errorf("a watcher was canceled: %s", response.CancelReason))
	}
	return response
}

func (f *fleet) read(stream pb.Watch_WatchClient) {
	revisions := map[int64]int64{}
	for {
		response := receive(stream)
		now := time.Since(f.began)
		f.mutex.Lock()
		for _, event := range response.Events {
			if event.Kv.ModRevision <= revisions[response.WatchId] || len(f.latencies) == f.expected {
				check(fmt.Errorf("the event of revision %d is repeated or out of order", event.Kv.ModRevision))
			}
			revisions[response.WatchId] = event.Kv.ModRevision
			f.latencies = append(f.latencies, now-time.Duration(binary.LittleEndian.Uint64(event.Kv.Value)))
		}
		if len(f.latencies) == f.expected && len(f.complete) == 0 {
			f.complete <- struct{}{}
		}
		f.mutex.Unlock()
	}
}

// await returns once the events of all puts have arrived. It ends the program if they stop arriving.
func (f *fleet) await() {
	for previous := 0; ; {
		f.mutex.Lock()
		missing := f.expected - len(f.latencies)
		f.mutex.Unlock()
		if missing == 0 {
			return
		} else if missing == previous {
			check(fmt.Errorf("%d events are missing", missing))
		}
		select {
		case <-f.complete:
		case <-time.After(catchUpTimeout):
			previous = missing
		}
	}
}

// runFleet puts to the watched keys. The result's times include the wait for the last event.
func (d *driver) runFleet(c command) result {
	f, l, cpu := d.fleet, newLoad(c), cpuTime()
	if c.AwaitsEvents {
		l.afterEach = f.await
	}
	var puts atomic.Int64
	d.run(l, func(ctx context.Context, client *clientv3.Client, random *rand.Rand) outcome {
		f.mutex.Lock()
		f.expected += f.Watchers / f.Keys
		f.mutex.Unlock()
		value := randomText(c.ValueBytes, random)
		binary.LittleEndian.PutUint64(value, uint64(time.Since(f.began)))
		_, err := client.Put(ctx, f.key(int(puts.Add(1)*stride%int64(f.Keys))), string(value))
		check(err)
		return outcome{isWrite: true}
	})
	f.await()
	l.end, l.cpu = time.Now(), cpuTime()-cpu
	r := l.summarize()
	f.mutex.Lock()
	defer f.mutex.Unlock()
	r.Event, f.latencies, f.expected = percentiles(f.latencies), nil, 0
	return r
}

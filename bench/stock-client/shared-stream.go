// Many watchers of one client. Unlike a fleet, they use clientv3's Watch, which multiplexes them on one stream and
// passes each response through several goroutines.
package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// runSharedStream opens c.Watchers watchers of one prefix, and then puts c.Keys keys with the same client. The result's
// time runs from the first put to the last event.
func (d *driver) runSharedStream(c command) result {
	ctx, cancel := context.WithTimeout(context.Background(), bulkTimeout)
	defer cancel()
	client := d.clients[0]
	first := currentRevision(client) + 1
	arrivals := make([][]time.Time, c.Watchers)
	var group sync.WaitGroup
	for i := range arrivals {
		responses := client.Watch(ctx, c.Prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		<-responses
		group.Go(func() { arrivals[i] = awaitRevisions(responses, first, c.Keys) })
	}

	random := rand.New(rand.NewPCG(d.seed, 0))
	sent := make([]time.Time, c.Keys)
	var writes, events []time.Duration
	cpu := cpuTime()
	for i := range sent {
		if i > 0 && c.Rate > 0 {
			time.Sleep(time.Until(sent[0].Add(seconds(float64(i) / c.Rate))))
		} else if i > 0 {
			time.Sleep(seconds(c.Pause))
		}
		sent[i] = time.Now()
		_, err := client.Put(ctx, c.key(i), string(randomText(c.ValueBytes, random)))
		check(err)
		writes = append(writes, time.Since(sent[i]))
	}
	group.Wait()
	r := result{Seconds: time.Since(sent[0]).Seconds(), Requests: c.Keys, CPUSeconds: (cpuTime() - cpu).Seconds()}

	for _, times := range arrivals {
		for i, arrival := range times {
			events = append(events, arrival.Sub(sent[i]))
		}
	}
	r.Write, r.Event = percentiles(writes), percentiles(events)
	return r
}

// awaitRevisions returns the arrival times of the events of count consecutive revisions. Any other event ends the program.
func awaitRevisions(responses clientv3.WatchChan, first int64, count int) []time.Time {
	arrivals := make([]time.Time, 0, count)
	for len(arrivals) < count {
		response, isOpen := <-responses
		now := time.Now()
		check(response.Err())
		if !isOpen {
			check(fmt.Errorf("a watch ended after %d of %d events", len(arrivals), count))
		}
		for _, event := range response.Events {
			if expected := first + int64(len(arrivals)); event.Kv.ModRevision != expected {
				check(fmt.Errorf("a watcher got the event of revision %d instead of %d", event.Kv.ModRevision, expected))
			}
			arrivals = append(arrivals, now)
		}
	}
	return arrivals
}

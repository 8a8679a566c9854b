// The jobs of the Watch service.
package main

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The keys of the prefix that a watch catches up on.
const caughtUpKeys = 10

var watchWorks = map[string]work{
	// The client closes its stream together with its last watch, so each step opens a stream.
	"watch-open": openWork,
	"watch-open-shared": func(j *job) step {
		j.openWatch(j.ctx, j.v3(), j.Prefix)
		return openWork(j)
	},
	// Each step is a put, and its event at each of Items watchers.
	"watch-events": func(j *job) step {
		client, watches := j.v3(), make([]clientv3.WatchChan, j.Items)
		for i := range watches {
			watches[i] = j.openWatch(j.ctx, client, j.Prefix, clientv3.WithPrefix())
		}
		return func(_, i int) {
			revision := must(client.Put(j.ctx, j.cycledKey(i), j.value)).Header.Revision
			for _, watch := range watches {
				equal("revision of the event", awaitEvents(watch, 1), revision)
			}
		}
	},
	// The history has Items events, of which each watch needs only a few.
	"watch-catch-up": func(j *job) step {
		client := j.v3()
		first := j.once(func() int64 {
			before := must(client.Get(j.ctx, j.Prefix)).Header.Revision
			j.fill(max(j.Items, caughtUpKeys))
			return before + 1
		})
		return func(_, i int) {
			ctx, cancel := context.WithCancel(j.ctx)
			defer cancel()
			lo := i * stride % max(1, j.Items/caughtUpKeys) * caughtUpKeys
			awaitEvents(client.Watch(ctx, j.key(lo), clientv3.WithRange(j.key(lo+caughtUpKeys)), clientv3.WithRev(first)), caughtUpKeys)
		}
	},
}

func openWork(j *job) step {
	client := j.v3()
	return func(_, i int) {
		ctx, cancel := context.WithCancel(j.ctx)
		watch := j.openWatch(ctx, client, j.key(i))
		cancel()
		for range watch {
		}
	}
}

func (j *job) openWatch(ctx context.Context, client *clientv3.Client, key string, options ...clientv3.OpOption) clientv3.WatchChan {
	watch := client.Watch(ctx, key, append(options, clientv3.WithCreatedNotify())...)
	response := <-watch
	expect(response.Created && response.Err() == nil, "a watch was not created: %v", response.Err())
	return watch
}

// awaitEvents waits for exactly this many events, and returns the revision of the last one.
func awaitEvents(watch clientv3.WatchChan, events int) (revision int64) {
	for events > 0 {
		response, isOpen := <-watch
		expect(isOpen && response.Err() == nil, "a watch ended: %v", response.Err())
		for _, event := range response.Events {
			events, revision = events-1, event.Kv.ModRevision
		}
	}
	equal("surplus events", -events, 0)
	return revision
}

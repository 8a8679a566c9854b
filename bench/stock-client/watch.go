package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	progressInterval = 100 * time.Millisecond
	catchUpTimeout   = 30 * time.Second
)

// watcher records when each event of one prefix arrived. A wrong event ends the program.
type watcher struct {
	prefix   string
	mutex    sync.Mutex
	arrivals map[int64]time.Time
	// The revision of the latest event or progress notification. Every measured write has a distinct revision.
	revision int64
}

type watchers struct {
	all    []*watcher
	cancel context.CancelFunc
}

// watch opens a watcher for each client and prefix. The watchers of one client share a stream. With likeKubernetes,
// they request previous values and progress notifications.
func watch(clients []*clientv3.Client, prefixes []string, likeKubernetes bool) *watchers {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(context.Background()))
	ws := &watchers{cancel: cancel}
	for _, client := range clients {
		revision := currentRevision(client)
		options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithRev(revision + 1), clientv3.WithCreatedNotify()}
		if likeKubernetes {
			options = append(options, clientv3.WithPrevKV(), clientv3.WithProgressNotify())
		}
		for _, prefix := range prefixes {
			w := &watcher{prefix: prefix, arrivals: map[int64]time.Time{}, revision: revision}
			responses := client.Watch(ctx, prefix, options...)
			<-responses
			ws.all = append(ws.all, w)
			go func() {
				for response := range responses {
					if ctx.Err() == nil {
						check(w.receive(response, likeKubernetes))
					}
				}
			}()
		}
		if likeKubernetes {
			go requestProgress(ctx, client)
		}
	}
	return ws
}

func requestProgress(ctx context.Context, client *clientv3.Client) {
	for ticks := time.Tick(progressInterval); ctx.Err() == nil; <-ticks {
		if err := client.RequestProgress(ctx); ctx.Err() == nil {
			check(err)
		}
	}
}

func (w *watcher) receive(response clientv3.WatchResponse, needsPrevious bool) error {
	now := time.Now()
	if err := response.Err(); err != nil {
		return fmt.Errorf("the watch of %s ended: %w", w.prefix, err)
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if response.IsProgressNotify() {
		w.revision = max(w.revision, response.Header.Revision)
	}
	for _, event := range response.Events {
		revision := event.Kv.ModRevision
		if revision <= w.revision {
			return fmt.Errorf("the watch of %s got the event of revision %d after revision %d", w.prefix, revision, w.revision)
		}
		if needsPrevious && !event.IsCreate() && event.PrevKv == nil {
			return fmt.Errorf("the event of revision %d has no previous value", revision)
		}
		w.revision, w.arrivals[revision] = revision, now
	}
	return nil
}

func (ws *watchers) haveReached(revision int64) bool {
	return !slices.ContainsFunc(ws.all, func(w *watcher) bool {
		w.mutex.Lock()
		defer w.mutex.Unlock()
		return w.revision < revision
	})
}

// finish waits until every watcher has received the event of every acknowledged write, and returns the latencies.
func (ws *watchers) finish(l *load) latency {
	defer ws.cancel()
	deadline := time.Now().Add(catchUpTimeout)
	var times []time.Duration
	for _, w := range ws.all {
		for _, s := range l.samples {
			if s.revision == 0 || s.prefix != w.prefix {
				continue
			}
			if arrival := w.await(s.revision, deadline); l.isMeasured(s.due) {
				times = append(times, arrival.Sub(s.due))
			}
		}
	}
	return percentiles(times)
}

func (w *watcher) await(revision int64, deadline time.Time) time.Time {
	for {
		w.mutex.Lock()
		arrival, hasArrived := w.arrivals[revision]
		reached := w.revision
		w.mutex.Unlock()
		if hasArrived {
			return arrival
		}
		if reached > revision || time.Now().After(deadline) {
			check(fmt.Errorf("the watch of %s is at revision %d and has missed the event of revision %d", w.prefix, reached, revision))
		}
		time.Sleep(5 * time.Millisecond)
	}
}

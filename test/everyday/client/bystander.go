// A light client that must not be affected by the other clients of a case. All its requests share one connection.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	putBytes     = 20_000
	prevKVBytes  = 100_000
	leaseSeconds = 10
	requestPause = 250 * time.Millisecond
	listPause    = time.Second
	putKey       = "bystander-put"
	prevKVKey    = "bystander-prev-kv"
	watchedKey   = "bystander-watched"
)

type bystander struct {
	caller *caller
	client *clientv3.Client
	lease  clientv3.LeaseID
	events clientv3.WatchChan
	// One stream serves all renewals. KeepAliveOnce would open a stream each time, for which the client logs in again.
	renewals pb.Lease_LeaseKeepAliveClient
	renewing sync.Mutex
}

// The calls of one kind, including those that failed.
type activity struct {
	Calls      int     `json:"calls"`
	SecondsMax float64 `json:"secondsMax"`
}

func newBystander(ctx context.Context, c *caller) (*bystander, error) {
	client := c.store.(*grpcStore).client
	put, err := client.Put(ctx, prevKVKey, string(noise[:prevKVBytes]))
	if err != nil {
		return nil, err
	}
	lease, err := client.Grant(ctx, leaseSeconds)
	if err != nil {
		return nil, err
	}
	events := client.Watch(context.Background(), watchedKey, clientv3.WithRev(put.Header.Revision))
	renewals, err := clientv3.RetryLeaseClient(client).LeaseKeepAlive(context.Background())
	return &bystander{caller: c, client: client, lease: lease.ID, events: events, renewals: renewals}, err
}

// run gives each kind of call its own loop, so that a kind that is blocked does not hide the delays of the others.
func (b *bystander) run() {
	var all sync.WaitGroup
	all.Go(func() { b.repeat("put", requestPause, b.put) })
	all.Go(func() { b.repeat("prev_kv put", requestPause, b.putWithPrevKV) })
	all.Go(func() { b.repeat("list", listPause, b.caller.list) })
	all.Go(func() { b.repeat("watch", requestPause, b.putAndAwaitEvent) })
	all.Go(func() {
		b.repeat("lease", requestPause, func(ctx context.Context) error { return await(ctx, b.renewLease) })
	})
	all.Wait()
}

// repeat makes at least one call.
func (b *bystander) repeat(kind string, pause time.Duration, call func(context.Context) error) {
	var total activity
	for total.Calls == 0 || !isStopped.Load() {
		started := time.Now()
		b.caller.attempt(seconds(b.caller.DeadlineSeconds), func(ctx context.Context) error {
			if err := call(ctx); err != nil {
				return fmt.Errorf("%s: %w", kind, err)
			}
			return nil
		})
		total = activity{total.Calls + 1, max(total.SecondsMax, time.Since(started).Seconds())}
		for end := time.Now().Add(pause); time.Now().Before(end) && !isStopped.Load(); {
			time.Sleep(continuousInterval)
		}
	}
	record(func(r *result) { r.Activities[kind] = total })
}

func (b *bystander) put(ctx context.Context) error {
	_, err := b.client.Put(ctx, putKey, string(noise[:putBytes]))
	return err
}

func (b *bystander) putWithPrevKV(ctx context.Context) error {
	response, err := b.client.Put(ctx, prevKVKey, string(noise[:prevKVBytes]), clientv3.WithPrevKV())
	if err == nil && !bytes.Equal(response.PrevKv.GetValue(), noise[:prevKVBytes]) {
		return errors.New("received a wrong previous value")
	}
	return err
}

// putAndAwaitEvent skips the events of earlier calls that timed out.
func (b *bystander) putAndAwaitEvent(ctx context.Context) error {
	put, err := b.client.Put(ctx, watchedKey, "")
	if err != nil {
		return err
	}
	for {
		select {
		case response, isOpen := <-b.events:
			if !isOpen || response.Canceled {
				return errors.Join(errors.New("the watch ended"), response.Err())
			}
			for _, event := range response.Events {
				if event.Kv.ModRevision == put.Header.Revision {
					return nil
				}
			}
		case <-ctx.Done():
			return fmt.Errorf("no event: %w", ctx.Err())
		}
	}
}

// renewLease first waits for earlier renewals that timed out.
func (b *bystander) renewLease() error {
	b.renewing.Lock()
	defer b.renewing.Unlock()
	if err := b.renewals.Send(&pb.LeaseKeepAliveRequest{ID: int64(b.lease)}); err != nil {
		return err
	}
	response, err := b.renewals.Recv()
	if err == nil && response.TTL <= 0 {
		return errors.New("the lease expired")
	}
	return err
}

// The operations of a load.
package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
)

// The requests that are sent over both protocols. Ranges end with the load's dataset.
type store interface {
	put(ctx context.Context, key string, value []byte) error
	list(ctx context.Context, from string, limit, revision int64) (page, error)
	listInTxn(ctx context.Context, alsoPuts bool) (page, error)
	// watch returns once the watcher is created.
	watch() (nextEvents, error)
}

// Returns the key-values of the next response's events: for a deletion, the previous key-value.
type nextEvents func() ([]entry, error)

type page struct {
	Header struct {
		Revision int64 `json:"revision,string"`
	}
	Kvs   []entry
	More  bool
	Count int64 `json:"count,string"`
}

type caller struct {
	*load
	store     store
	dialer    *dialer
	index     int
	events    nextEvents
	bystander *bystander
}

// prepare establishes the connection, so that the measured time does not include the handshakes.
func (c *caller) prepare(ctx context.Context) (err error) {
	switch c.Operation {
	case "probe":
	case "bystander":
		c.bystander, err = newBystander(ctx, c)
	case "watch":
		c.events, err = c.store.watch()
	default:
		err = c.ping(ctx)
	}
	return err
}

func (c *caller) call(ctx context.Context) error {
	switch c.Operation {
	case "ping":
		return c.ping(ctx)
	case "probe":
		return c.probe(ctx)
	case "put":
		return c.put(ctx)
	case "list":
		return c.list(ctx)
	case "put-and-list":
		if err := c.put(ctx); err != nil {
			return err
		}
		return c.list(ctx)
	case "txn", "txn-with-put":
		p, err := c.store.listInTxn(ctx, c.Operation == "txn-with-put")
		if err != nil {
			return err
		}
		return c.Data.verify(p.Kvs)
	case "watch":
		return await(ctx, c.receiveEvents)
	case "fill":
		return c.store.(*grpcStore).fill(ctx, c.index)
	case "range-stream":
		return c.store.(*grpcStore).rangeStream(ctx)
	case "delete":
		return c.store.(*grpcStore).delete(ctx)
	case "revoke":
		return c.store.(*grpcStore).revoke(ctx)
	case "await-empty":
		return c.store.(*grpcStore).awaitEmpty(ctx)
	}
	return fmt.Errorf("unknown operation %q", c.Operation)
}

// await applies a deadline to work on a stream that outlives the call.
func await(ctx context.Context, work func() error) error {
	ended := make(chan error, 1)
	go func() { ended <- work() }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ping reads an empty range.
func (c *caller) ping(ctx context.Context) error {
	_, err := c.store.list(ctx, c.Data.end(), 1, 0)
	return err
}

// probe uses a new connection for each URL, as the kubelet does.
func (c *caller) probe(ctx context.Context) error {
	for _, url := range c.Endpoints {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		check(err)
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return err
		}
		response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", url, response.Status)
		}
	}
	return nil
}

func (c *caller) put(ctx context.Context) error {
	return c.store.put(ctx, c.Data.key(c.index), c.Data.value(c.index))
}

func (c *caller) list(ctx context.Context) error {
	var entries []entry
	var revision int64
	for from := c.Data.key(0); ; {
		p, err := c.store.list(ctx, from, c.PageKeys, revision)
		if err != nil {
			return err
		}
		if remaining := c.Data.Keys - len(entries); p.Count != int64(remaining) {
			return fmt.Errorf("the count is %d instead of %d", p.Count, remaining)
		}
		entries = append(entries, p.Kvs...)
		if !p.More {
			return c.Data.verify(entries)
		}
		if c.PageKeys == 0 || int64(len(p.Kvs)) != c.PageKeys {
			return fmt.Errorf("a response with the limit %d ended after %d keys", c.PageKeys, len(p.Kvs))
		}
		if revision == 0 {
			revision = p.Header.Revision
		}
		from = string(entries[len(entries)-1].Key) + "\x00"
	}
}

// receiveEvents requires one event for each key. Concurrent puts may be applied in any order.
func (c *caller) receiveEvents() error {
	var entries []entry
	for len(entries) < c.Data.Keys {
		more, err := c.events()
		if err != nil {
			return fmt.Errorf("after %d events: %w", len(entries), err)
		}
		entries = append(entries, more...)
	}
	slices.SortFunc(entries, func(a, b entry) int { return bytes.Compare(a.Key, b.Key) })
	return c.Data.verify(entries)
}

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	leaseCount = 5_000
	podCount   = 20_000
	// As in kube-apiserver, events live for an hour and share their leases.
	eventSeconds   = 3600
	eventsPerLease = 1000
	// The offsets are relative to the start of the measured interval, so that all runs have the same lists and
	// compactions.
	listInterval       = 5 * time.Second
	listOffset         = 500 * time.Millisecond
	compactionInterval = 10 * time.Second
	compactionOffset   = 7500 * time.Millisecond
	// A compaction keeps the revision of a list that began 2 s earlier, but not that of an older list that is still
	// running.
	historyKept = 2100 * time.Millisecond
)

type objects struct {
	leases, pods pool
	podChanges   atomic.Int64
	events       atomic.Int64
	eventLease   atomic.Int64
}

type list struct {
	Seconds float64 `json:"seconds"`
	// The fraction of the pods that the list read. It is below 1 unless the outcome is "complete".
	Share float64 `json:"share"`
	// complete, compacted, unfinished (at the end of the load), or the text of an error.
	Outcome string `json:"outcome"`
}

func (d *driver) fillMix() {
	d.objects = &objects{}
	random := rand.New(rand.NewPCG(d.seed, 1<<32))
	d.create(&d.objects.leases, leaseKind, leaseCount, random)
	d.create(&d.objects.pods, podKind, podCount, random)
	check(d.objects.grantEventLease(context.Background(), d.clients[0]))
}

// create fills an empty pool.
func (d *driver) create(p *pool, k *kind, count int, random *rand.Rand) {
	for range count {
		p.add(k.newObject(random))
	}
	d.fill(count, k.bytesMax, func(i int, random *rand.Rand) (string, string) {
		return p.idle[i].key(), p.idle[i].newValue(random)
	}, func(i int, revision int64) { p.idle[i].revision = revision })
}

func (d *driver) runMix(c command) result {
	if c.Mode == "pod-updates" {
		l := newLoad(c)
		d.run(l, d.objects.pods.update)
		return l.summarize()
	}
	ws := watch(d.clients, []string{leaseKind.prefix, podKind.prefix, eventKind.prefix}, true)
	l := newLoad(c)
	var group sync.WaitGroup
	var lists []list
	var compactionError error
	group.Go(func() { lists = d.listRegularly(l) })
	if !c.KeepsHistory {
		group.Go(func() { compactionError = d.compactRegularly(l, ws) })
	}
	d.run(l, d.objects.send)
	group.Wait()
	r := l.summarize()
	r.Event, r.Lists = ws.finish(l), append(r.Lists, lists...)
	if compactionError != nil {
		r.Errors["compaction: "+compactionError.Error()]++
	}
	return r
}

func (all *objects) send(ctx context.Context, client *clientv3.Client, random *rand.Rand) outcome {
	switch percent := random.IntN(100); {
	case percent < 45:
		return all.leases.update(ctx, client, random)
	case percent < 65:
		return all.pods.update(ctx, client, random)
	case percent < 75:
		return all.createOrDeletePod(ctx, client, random)
	case percent < 85:
		return all.createEvent(ctx, client, random)
	default:
		return all.pods.get(ctx, client, random)
	}
}

func (p *pool) update(ctx context.Context, client *clientv3.Client, random *rand.Rand) outcome {
	o := p.take(random)
	defer p.add(o)
	return o.write(ctx, client, clientv3.OpPut(o.key(), o.newValue(random)))
}

func (p *pool) get(ctx context.Context, client *clientv3.Client, random *rand.Rand) outcome {
	o := p.take(random)
	defer p.add(o)
	response, err := client.Get(ctx, o.key())
	if err == nil && o.revision > 0 && (len(response.Kvs) != 1 || response.Kvs[0].ModRevision < o.revision) {
		check(fmt.Errorf("a get of %s missed the acknowledged write of revision %d", o.key(), o.revision))
	}
	return outcome{err: err}
}

// Creations and deletions alternate, so the number of pods stays constant.
func (all *objects) createOrDeletePod(ctx context.Context, client *clientv3.Client, random *rand.Rand) outcome {
	if all.podChanges.Add(1)%2 == 0 {
		o := all.pods.take(random)
		return o.write(ctx, client, clientv3.OpDelete(o.key()))
	}
	o := podKind.newObject(random)
	defer all.pods.add(o)
	return o.write(ctx, client, clientv3.OpPut(o.key(), o.newValue(random)))
}

func (all *objects) createEvent(ctx context.Context, client *clientv3.Client, random *rand.Rand) outcome {
	if all.events.Add(1)%eventsPerLease == 0 {
		if err := all.grantEventLease(ctx, client); err != nil {
			return outcome{isWrite: true, err: err}
		}
	}
	o := eventKind.newObject(random)
	return o.write(ctx, client, clientv3.OpPut(o.key(), o.newValue(random), clientv3.WithLease(clientv3.LeaseID(all.eventLease.Load()))))
}

func (all *objects) grantEventLease(ctx context.Context, client *clientv3.Client) error {
	response, err := client.Grant(ctx, eventSeconds)
	if err == nil {
		all.eventLease.Store(int64(response.ID))
	}
	return err
}

// write is the transaction of kube-apiserver: compare mod_revision, and on a conflict read the object unless it is new.
func (o *object) write(ctx context.Context, client *clientv3.Client, operation clientv3.Op) outcome {
	key := o.key()
	txn := client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", o.revision)).Then(operation)
	if o.revision > 0 {
		txn = txn.Else(clientv3.OpGet(key))
	}
	response, err := txn.Commit()
	if err != nil {
		return outcome{isWrite: true, err: err}
	}
	if !response.Succeeded {
		// An earlier write that timed out may have been applied.
		for _, each := range response.Responses {
			for _, kv := range each.GetResponseRange().Kvs {
				o.revision = kv.ModRevision
			}
		}
		return outcome{isWrite: true, err: errors.New("the comparison of mod_revision failed")}
	}
	if operation.IsDelete() && o.revision == 0 {
		return outcome{isWrite: true}
	}
	o.revision = response.Header.Revision
	return outcome{isWrite: true, prefix: o.kind.prefix, revision: o.revision}
}

// listRegularly returns the lists that began in the measured interval. It skips a list that is due while another runs.
func (d *driver) listRegularly(l *load) (lists []list) {
	for i := -int(seconds(l.Warmup)/listInterval) - 1; l.PageSize > 0; i++ {
		due := l.begin.Add(listOffset + time.Duration(i)*listInterval)
		if time.Now().After(due) {
			continue
		}
		if !l.sleepUntil(due) {
			break
		}
		if i >= 0 {
			lists = append(lists, listPods(l.ctx, d.clients[i%len(d.clients)], l.PageSize))
			continue
		}
		ctx, cancel := context.WithDeadline(l.ctx, l.begin)
		listPods(ctx, d.clients[0], l.PageSize)
		cancel()
	}
	return lists
}

func listPods(ctx context.Context, client *clientv3.Client, pageSize int64) list {
	began := time.Now()
	from, end := listedPrefix(), clientv3.GetPrefixRangeEnd(listedPrefix())
	var revision, read, total int64
	ended := func(outcome string) list {
		return list{Seconds: time.Since(began).Seconds(), Share: float64(read) / float64(max(total, 1)), Outcome: outcome}
	}
	for {
		page, err := client.Get(ctx, from, clientv3.WithRange(end), clientv3.WithLimit(pageSize), clientv3.WithRev(revision))
		deadline, _ := ctx.Deadline()
		switch {
		case errors.Is(err, rpctypes.ErrCompacted):
			return ended("compacted")
		case err != nil && (ctx.Err() != nil || time.Until(deadline) < 10*time.Millisecond):
			return ended("unfinished")
		case err != nil:
			return ended(err.Error())
		}
		if revision == 0 {
			revision, total = page.Header.Revision, page.Count
		}
		read += int64(len(page.Kvs))
		if !page.More {
			if read != total {
				check(fmt.Errorf("a list has %d pods, but its first page counted %d", read, total))
			}
			return ended("complete")
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
}

// compactRegularly compacts once in a measured time of 5 to 10 s, and not at all in a shorter one. A compaction waits
// for watchers that lag, so that an overloaded machine gives a high event latency instead of no result.
func (d *driver) compactRegularly(l *load, ws *watchers) error {
	offset := compactionOffset
	if seconds(l.Seconds) < compactionInterval {
		offset -= listInterval
	}
	if seconds(l.Seconds) < listInterval {
		return nil
	}
	for due := l.begin.Add(offset); l.sleepUntil(due.Add(-historyKept)); due = due.Add(compactionInterval) {
		revision := l.newest.Load()
		isRunning := l.sleepUntil(due)
		for isRunning && !ws.haveReached(revision) {
			isRunning = l.sleepUntil(time.Now().Add(progressInterval))
		}
		if !isRunning {
			break
		}
		if err := d.compact(revision, l.command); err != nil {
			return err
		}
	}
	return nil
}

func (d *driver) compact(revision int64, c command) error {
	ctx, cancel := context.WithTimeout(context.Background(), seconds(c.Timeout))
	defer cancel()
	_, err := d.clients[0].Compact(ctx, revision)
	return err
}

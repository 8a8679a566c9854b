// The fills and loads of bench/scale, which need the corpus.
package main

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// etcd keeps a fixed number of entries in memory and in its WAL, so larger transactions would inflate both.
	corpusBatchBytes  = 64 << 10
	corpusFillClients = 32
	recoverPageSize   = 50_000
	bulkTimeout       = 5 * time.Minute
)

// fillCorpus writes objects of all kinds, until it has written both c.Bytes bytes and c.Keys objects.
func (d *driver) fillCorpus(c command) {
	var written, count atomic.Int64
	var group sync.WaitGroup
	for worker := range corpusFillClients {
		group.Go(func() {
			random := rand.New(rand.NewPCG(d.seed, uint64(worker)))
			for written.Load() < c.Bytes || count.Load() < int64(c.Keys) {
				var batch []*object
				var puts []clientv3.Op
				for size := 0; size < corpusBatchBytes && len(puts) < batchPutsMax; {
					o := d.nextWrite(c.UpdateShare, random)
					batch, puts = append(batch, o), append(puts, clientv3.OpPut(o.key(), o.newValue(random)))
					bytes := len(o.key()) + len(o.template.Value)
					size += bytes
					written.Add(int64(bytes))
					count.Add(1)
				}
				ctx, cancel := context.WithTimeout(context.Background(), bulkTimeout)
				response, err := d.clients[worker%len(d.clients)].Txn(ctx).Then(puts...).Commit()
				cancel()
				check(err)
				for _, o := range batch {
					o.revision = response.Header.Revision
					o.kind.family.pool.add(o)
				}
			}
		})
	}
	group.Wait()
	check(d.objects.grantEventLease(context.Background(), d.clients[0]))
}

// recoverObjects reads the keys and revisions of an earlier fill.
func (d *driver) recoverObjects() {
	// With the seed of an earlier process, new objects would get the names of existing ones.
	d.seed += uint64(currentRevision(d.clients[0])) << 16
	for _, f := range d.families {
		for from, more := f.prefix, true; more; {
			ctx, cancel := context.WithTimeout(context.Background(), bulkTimeout)
			end := clientv3.WithRange(clientv3.GetPrefixRangeEnd(f.prefix))
			page, err := d.clients[0].Get(ctx, from, end, clientv3.WithKeysOnly(), clientv3.WithLimit(recoverPageSize))
			cancel()
			check(err)
			for _, kv := range page.Kvs {
				o := f.objectOf(string(kv.Key))
				o.revision, from = kv.ModRevision, o.key()+"\x00"
				f.pool.add(o)
			}
			more = page.More
		}
	}
	check(d.objects.grantEventLease(context.Background(), d.clients[0]))
}

func (d *driver) runLeaseUpdates(c command) result {
	ws := watch(d.clients, []string{leaseKind.prefix}, true)
	l := newLoad(c)
	d.run(l, d.objects.leases.update)
	r := l.summarize()
	r.Event = ws.finish(l)
	return r
}

func (d *driver) runSecretPuts(c command) result {
	secrets := secretKind.family.pool
	l := newLoad(c)
	d.run(l, func(ctx context.Context, client *clientv3.Client, random *rand.Rand) outcome {
		o := secrets.take(random)
		defer secrets.add(o)
		_, err := client.Put(ctx, o.key(), o.newValue(random))
		return outcome{isWrite: true, err: err}
	})
	return l.summarize()
}

// listedPrefix returns the range of a list: all pods, or with the corpus the pods of one namespace.
func listedPrefix() string {
	if podKind.family == nil {
		return podKind.prefix
	}
	key := podKind.family.templates[0].Key
	return string(key[:nameAt(string(key))-1-stageBytes]) + stages[0] + "/"
}

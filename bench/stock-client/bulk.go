// Bulk operations: one put for each key, and lists of all keys.
package main

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"
)

var anyResponseSize = grpc.MaxCallRecvMsgSize(math.MaxInt32)

// runEach puts each of c.Keys keys once. A failed request ends the program.
func (d *driver) runEach(c command) {
	var group sync.WaitGroup
	for worker := range c.Clients {
		group.Go(func() {
			client, random := d.clients[worker%len(d.clients)], rand.New(rand.NewPCG(d.seed, uint64(worker)))
			for i := worker; i < c.Keys; i += c.Clients {
				ctx, cancel := context.WithTimeout(context.Background(), seconds(c.Timeout))
				_, err := client.Put(ctx, c.key(i), string(randomText(c.ValueBytes, random)))
				cancel()
				check(err)
			}
		})
	}
	group.Wait()
}

// runLists does not decode the responses, which would take more CPU time than the server needs to send them.
func (d *driver) runLists(c command) result {
	all := &pb.RangeRequest{Key: []byte(c.Prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(c.Prefix))}
	l := newLoad(c)
	d.run(l, func(ctx context.Context, client *clientv3.Client, _ *rand.Rand) outcome {
		var response emptypb.Empty
		err := client.ActiveConnection().Invoke(ctx, "/etcdserverpb.KV/Range", all, &response, anyResponseSize)
		if err == nil && len(response.ProtoReflect().GetUnknown()) < c.Keys*c.ValueBytes {
			err = errors.New("a list is incomplete")
		}
		return outcome{err: err}
	})
	return l.summarize()
}

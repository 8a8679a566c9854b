// The jobs of leases, locks and elections.
package main

import (
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const jobLeaseSeconds = 3600

var coordinationWorks = map[string]work{
	"lease-grant": func(j *job) step {
		client, leases := j.v3(), make([]clientv3.LeaseID, j.Count)
		j.finish = func() { j.revoke(leases) }
		return func(_, i int) { leases[i] = must(client.Grant(j.ctx, jobLeaseSeconds)).ID }
	},
	"lease-renew": func(j *job) step {
		client, leases := j.v3(), j.grant(j.Clients)
		j.finish = func() { j.revoke(leases) }
		return func(c, _ int) { equal("TTL", must(client.KeepAliveOnce(j.ctx, leases[c])).TTL, jobLeaseSeconds) }
	},
	"lease-renew-stream": func(j *job) step {
		leases, stream := j.grant(1), must(pb.NewLeaseClient(j.v3().ActiveConnection()).LeaseKeepAlive(j.ctx))
		j.finish = func() { j.revoke(leases) }
		return func(_, _ int) {
			succeed(stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(leases[0])}))
			equal("TTL", must(stream.Recv()).TTL, jobLeaseSeconds)
		}
	},
	"lease-time-to-live": func(j *job) step {
		client, leases := j.v3(), j.grant(1)
		j.finish = func() { j.revoke(leases) }
		return func(_, _ int) {
			equal("attached keys", len(must(client.TimeToLive(j.ctx, leases[0], clientv3.WithAttachedKeys())).Keys), 1)
		}
	},
	"lease-revoke": func(j *job) step {
		client, leases := j.v3(), j.grant(j.Count)
		j.finish = func() { equal("keys left", must(client.Get(j.ctx, j.Prefix, clientv3.WithPrefix())).Count, 0) }
		return func(_, i int) { must(client.Revoke(j.ctx, leases[i])) }
	},
	"lock": func(j *job) step {
		var holders atomic.Int32
		sessions := j.openSessions()
		return func(c, _ int) {
			mutex := concurrency.NewMutex(sessions[c], j.Prefix+"lock")
			succeed(mutex.Lock(j.ctx))
			equal("holders of the lock", holders.Add(1), 1)
			holders.Add(-1)
			succeed(mutex.Unlock(j.ctx))
		}
	},
	"election": func(j *job) step {
		sessions := j.openSessions()
		return func(c, i int) {
			election := concurrency.NewElection(sessions[c], j.Prefix+"election")
			succeed(election.Campaign(j.ctx, j.value))
			succeed(election.Proclaim(j.ctx, j.key(i)))
			equal("the leader's value", string(must(election.Leader(j.ctx)).Kvs[0].Value), j.key(i))
			succeed(election.Resign(j.ctx))
		}
	},
}

// grant attaches one key to each lease.
func (j *job) grant(count int) []clientv3.LeaseID {
	client, leases := j.v3(), make([]clientv3.LeaseID, count)
	parallel(100, count, func(_, i int) {
		leases[i] = must(client.Grant(j.ctx, jobLeaseSeconds)).ID
		must(client.Put(j.ctx, j.key(i), j.value, clientv3.WithLease(leases[i])))
	})
	return leases
}

func (j *job) revoke(leases []clientv3.LeaseID) {
	client := j.v3()
	parallel(100, len(leases), func(_, i int) { must(client.Revoke(j.ctx, leases[i])) })
}

func (j *job) openSessions() []*concurrency.Session {
	sessions := make([]*concurrency.Session, j.Clients)
	for i := range sessions {
		sessions[i] = must(concurrency.NewSession(j.v3(), concurrency.WithContext(j.ctx)))
	}
	j.finish = func() {
		for _, session := range sessions {
			succeed(session.Close())
		}
	}
	return sessions
}

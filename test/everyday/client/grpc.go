// Requests through etcd's Go client, with its default windows, size limits and retries.
package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

const (
	batchBytesMax = 1_000_000
	// The servers run with this --max-txn-ops.
	batchKeysMax = 2000
	pollInterval = 250 * time.Millisecond
)

type grpcStore struct {
	*load
	client *clientv3.Client
}

func newGRPCStore(l *load, d *dialer) store {
	config := clientv3.Config{
		Endpoints: l.Endpoints, TLS: l.tlsConfig(), DialOptions: []grpc.DialOption{grpc.WithContextDialer(d.dial)}, Logger: zap.NewNop(),
	}
	if l.RootPassword != "" {
		config.Username, config.Password = "root", l.RootPassword
	}
	client, err := clientv3.New(config)
	check(err)
	return &grpcStore{l, client}
}

func (l *load) tlsConfig() *tls.Config {
	if l.CA == "" {
		return nil
	}
	config, err := transport.TLSInfo{TrustedCAFile: l.CA}.ClientConfig()
	check(err)
	return config
}

func (s *grpcStore) toEnd() clientv3.OpOption {
	return clientv3.WithRange(s.Data.end())
}

func (s *grpcStore) put(ctx context.Context, key string, value []byte) error {
	_, err := s.client.Put(ctx, key, string(value))
	return err
}

func (s *grpcStore) list(ctx context.Context, from string, limit, revision int64) (page, error) {
	response, err := s.client.Get(ctx, from, s.toEnd(), clientv3.WithLimit(limit), clientv3.WithRev(revision))
	if err != nil {
		return page{}, err
	}
	p := page{Kvs: entriesOf(response.Kvs), More: response.More, Count: response.Count}
	p.Header.Revision = response.Header.Revision
	return p, nil
}

func (s *grpcStore) rangeStream(ctx context.Context) error {
	chunks, err := s.client.GetStream(ctx, s.Data.key(0), s.toEnd())
	if err != nil {
		return err
	}
	response, err := clientv3.GetStreamToGetResponse(chunks)
	if err != nil {
		return err
	}
	return s.Data.verify(entriesOf(response.Kvs))
}

func (s *grpcStore) listInTxn(ctx context.Context, alsoPuts bool) (page, error) {
	operations := []clientv3.Op{clientv3.OpGet(s.Data.key(0), s.toEnd())}
	if alsoPuts {
		operations = append(operations, clientv3.OpPut("txn", ""))
	}
	response, err := s.client.Txn(ctx).Then(operations...).Commit()
	if err != nil {
		return page{}, err
	}
	return page{Kvs: entriesOf(response.Responses[0].GetResponseRange().Kvs)}, nil
}

func (s *grpcStore) watch() (nextEvents, error) {
	options := []clientv3.OpOption{s.toEnd(), clientv3.WithCreatedNotify()}
	if s.PrevKV {
		options = append(options, clientv3.WithPrevKV())
	}
	responses := s.client.Watch(context.Background(), s.Data.key(0), options...)
	next := func() ([]entry, error) {
		response, isOpen := <-responses
		if !isOpen {
			return nil, errors.New("the watch ended")
		}
		kvs := make([]*mvccpb.KeyValue, len(response.Events))
		for i, event := range response.Events {
			kvs[i] = event.Kv
			if event.Type == clientv3.EventTypeDelete {
				kvs[i] = event.PrevKv
			}
		}
		return entriesOf(kvs), response.Err()
	}
	_, err := next()
	return next, err
}

// fill writes this caller's share of the batches. The lease, if any, is renewed until the process exits.
func (s *grpcStore) fill(ctx context.Context, callerIndex int) error {
	lease := clientv3.LeaseID(s.LeaseID)
	if lease != clientv3.NoLease {
		_, err := clientv3.RetryLeaseClient(s.client).LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: s.LeaseID, TTL: s.LeaseSeconds})
		if err != nil && rpctypes.Error(err) != rpctypes.ErrLeaseExist {
			return err
		}
		if _, err := s.client.KeepAlive(context.Background(), lease); err != nil {
			return err
		}
	}
	batchKeys := max(1, min(batchKeysMax, batchBytesMax/s.Data.ValueBytes))
	for lo := s.From + callerIndex*batchKeys; lo < s.Data.Keys; lo += s.Calls * batchKeys {
		var puts []clientv3.Op
		for i := lo; i < min(lo+batchKeys, s.Data.Keys); i++ {
			puts = append(puts, clientv3.OpPut(s.Data.key(i), string(s.Data.value(i)), clientv3.WithLease(lease)))
		}
		if _, err := s.client.Txn(ctx).Then(puts...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

func (s *grpcStore) delete(ctx context.Context) error {
	options := []clientv3.OpOption{s.toEnd()}
	if s.PrevKV {
		options = append(options, clientv3.WithPrevKV())
	}
	response, err := s.client.Delete(ctx, s.Data.key(0), options...)
	if err != nil {
		return err
	}
	if response.Deleted != int64(s.Data.Keys) {
		return fmt.Errorf("deleted %d keys instead of %d", response.Deleted, s.Data.Keys)
	}
	if s.PrevKV {
		return s.Data.verify(entriesOf(response.PrevKvs))
	}
	return nil
}

// A revocation may outlast the server's request timeout. The client then retries it, and finds the lease gone.
func (s *grpcStore) revoke(ctx context.Context) error {
	if _, err := s.client.Revoke(ctx, clientv3.LeaseID(s.LeaseID)); err != nil && !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return err
	}
	return s.awaitEmpty(ctx)
}

func (s *grpcStore) awaitEmpty(ctx context.Context) error {
	for {
		response, err := s.client.Get(ctx, s.Data.key(0), s.toEnd(), clientv3.WithCountOnly())
		if err != nil || response.Count == 0 {
			return err
		}
		time.Sleep(pollInterval)
	}
}

func entriesOf(kvs []*mvccpb.KeyValue) []entry {
	entries := make([]entry, len(kvs))
	for i, kv := range kvs {
		entries[i] = entry{kv.GetKey(), crc32.ChecksumIEEE(kv.GetValue()), kv.GetCreateRevision(), kv.GetModRevision(), kv.GetVersion()}
	}
	return entries
}

// The jobs of the KV service.
package main

import (
	clientv3 "go.etcd.io/etcd/client/v3"
)

var kvWorks = map[string]work{
	"put": func(j *job) step {
		client := j.v3()
		j.finish = func() { j.expectValue(must(client.Get(j.ctx, j.cycledKey(j.Count-1)))) }
		return func(_, i int) { must(client.Put(j.ctx, j.cycledKey(i), j.value)) }
	},
	"get":              getWork(),
	"get-serializable": getWork(clientv3.WithSerializable()),
	"list":             listWork(),
	"list-keys":        listWork(clientv3.WithKeysOnly()),
	"list-sorted":      listWork(clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortDescend)),
	"list-old": func(j *job) step {
		revision := j.once(func() int64 {
			older := j.fill(j.Items)
			j.fill(j.Items)
			return older
		})
		return listWork(clientv3.WithRev(revision))(j)
	},
	"delete": func(j *job) step {
		client := j.v3()
		j.fill(j.Count)
		return func(_, i int) { equal("deleted keys", must(client.Delete(j.ctx, j.key(i))).Deleted, 1) }
	},
	"delete-previous": func(j *job) step {
		client := j.v3()
		j.fill(j.Count * j.Items)
		return func(_, i int) {
			response := must(client.Delete(j.ctx, j.key(i*j.Items), clientv3.WithRange(j.key((i+1)*j.Items)), clientv3.WithPrevKV()))
			equal("previous values", len(response.PrevKvs), j.Items)
		}
	},
	"txn-swap": func(j *job) step {
		client, revisions := j.v3(), make([]int64, j.Clients)
		must(client.Delete(j.ctx, j.Prefix, clientv3.WithPrefix()))
		return func(c, _ int) {
			isUnchanged := clientv3.Compare(clientv3.ModRevision(j.key(c)), "=", revisions[c])
			response := must(client.Txn(j.ctx).If(isUnchanged).Then(clientv3.OpPut(j.key(c), j.value)).Else(clientv3.OpGet(j.key(c))).Commit())
			expect(response.Succeeded, "a comparison failed")
			revisions[c] = response.Header.Revision
		}
	},
	"txn-gets": func(j *job) step {
		client, gets := j.v3(), make([]clientv3.Op, 100)
		j.fillOnce(len(gets))
		for i := range gets {
			gets[i] = clientv3.OpGet(j.key(i))
		}
		return func(_, _ int) {
			responses := must(client.Txn(j.ctx).Then(gets...).Commit()).Responses
			equal("keys of the last get", len(responses[len(gets)-1].GetResponseRange().Kvs), 1)
		}
	},
	"compact": func(j *job) step {
		client, older := j.v3(), j.fill(j.Items)
		revision := j.fill(j.Items)
		j.finish = func() {
			_, err := client.Get(j.ctx, j.key(0), clientv3.WithRev(older))
			expect(err != nil, "a compacted revision can still be read")
		}
		return func(_, _ int) { must(client.Compact(j.ctx, revision, clientv3.WithCompactPhysical())) }
	},
}

func getWork(options ...clientv3.OpOption) work {
	return func(j *job) step {
		client := j.v3()
		j.fillOnce(j.cycledKeys())
		return func(_, i int) { j.expectValue(must(client.Get(j.ctx, j.cycledKey(i), options...))) }
	}
}

// Consecutive lists begin at different keys, so that no server can reuse a response.
func listWork(options ...clientv3.OpOption) work {
	return func(j *job) step {
		client := j.v3()
		j.fillOnce(j.Items)
		all := append([]clientv3.OpOption{clientv3.WithRange(clientv3.GetPrefixRangeEnd(j.Prefix))}, options...)
		return func(_, i int) {
			equal("listed keys", len(must(client.Get(j.ctx, j.Prefix+"-"+j.key(i), all...)).Kvs), j.Items)
		}
	}
}

func (j *job) expectValue(response *clientv3.GetResponse) {
	equal("keys", len(response.Kvs), 1)
	equal("bytes of the value", len(response.Kvs[0].Value), j.ValueBytes)
}

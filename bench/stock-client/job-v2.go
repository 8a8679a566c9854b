// The jobs of the v2 API, with etcd's stock v2 client.
package main

import (
	"fmt"
	"net/http"
	"time"

	clientv2 "go.etcd.io/etcd/client/v2"
)

// The keys in each directory of a tree.
const treeWidth = 20

var v2Works = map[string]work{
	"v2-set":        setWork(nil),
	"v2-set-ttl":    setWork(&clientv2.SetOptions{TTL: time.Hour}),
	"v2-get":        v2GetWork(nil),
	"v2-get-quorum": v2GetWork(&clientv2.GetOptions{Quorum: true}),
	"v2-in-order": func(j *job) step {
		keys := j.v2()
		j.finish = func() {
			equal("keys in the queue", len(must(keys.Get(j.ctx, j.Prefix, nil)).Node.Nodes), j.Count)
			must(keys.Delete(j.ctx, j.Prefix, &clientv2.DeleteOptions{Recursive: true}))
		}
		return func(_, _ int) { must(keys.CreateInOrder(j.ctx, j.Prefix, j.value, nil)) }
	},
	"v2-swap": func(j *job) step {
		keys := j.v2()
		index := must(keys.Set(j.ctx, j.key(0), j.value, nil)).Node.ModifiedIndex
		return func(_, _ int) {
			index = must(keys.Set(j.ctx, j.key(0), j.value, &clientv2.SetOptions{PrevIndex: index})).Node.ModifiedIndex
		}
	},
	"v2-delete": func(j *job) step {
		keys := j.v2()
		j.fillV2(j.Count, j.key)
		return func(_, i int) { equal("action", must(keys.Delete(j.ctx, j.key(i), nil)).Action, "delete") }
	},
	"v2-list": func(j *job) step {
		return j.v2List(j.key, nil)
	},
	"v2-list-tree": func(j *job) step {
		inTree := func(i int) string { return fmt.Sprintf("%s/%d", j.key(i/treeWidth), i) }
		return j.v2List(inTree, &clientv2.GetOptions{Recursive: true, Sort: true})
	},
	// Each step opens Items long polls, and wakes them with one set. The stock client does not report when a poll is waiting.
	"v2-long-polls": func(j *job) step {
		keys, polls := j.v2(), make([]*http.Response, j.Items)
		return func(_, _ int) {
			parallel(j.Items, j.Items, func(_, i int) { polls[i] = j.request("GET", "/v2/keys"+j.key(0)+"?wait=true", nil) })
			event := fmt.Sprintf(`"modifiedIndex":%d,`, must(keys.Set(j.ctx, j.key(0), j.value, nil)).Node.ModifiedIndex)
			for _, poll := range polls {
				expectCount(readBody(poll), event, 1)
			}
		}
	},
}

func setWork(options *clientv2.SetOptions) work {
	return func(j *job) step {
		keys := j.v2()
		return func(_, i int) {
			node := must(keys.Set(j.ctx, j.cycledKey(i), j.value, options)).Node
			equal("value", node.Value, j.value)
			equal("has a TTL", node.TTL > 0, options != nil)
		}
	}
}

func v2GetWork(options *clientv2.GetOptions) work {
	return func(j *job) step {
		keys := j.v2()
		j.once(func() int64 { return j.fillV2(j.cycledKeys(), j.key) })
		return func(_, i int) {
			equal("bytes of the value", len(must(keys.Get(j.ctx, j.cycledKey(i), options)).Node.Value), j.ValueBytes)
		}
	}
}

func (j *job) v2List(keyOf func(int) string, options *clientv2.GetOptions) step {
	keys := j.v2()
	j.once(func() int64 { return j.fillV2(j.Items, keyOf) })
	return func(_, _ int) {
		equal("listed keys", countLeaves(must(keys.Get(j.ctx, j.Prefix, options)).Node), j.Items)
	}
}

func (j *job) v2() clientv2.KeysAPI {
	return clientv2.NewKeysAPI(must(clientv2.New(clientv2.Config{Endpoints: []string{"http://" + j.Endpoint}, Transport: keepAlive})))
}

// fillV2 returns the index that the job's member has reached afterwards. The quorum read makes a follower catch up.
func (j *job) fillV2(count int, keyOf func(int) string) int64 {
	keys := j.v2()
	parallel(100, count, func(_, i int) { must(keys.Set(j.ctx, keyOf(i), j.value, nil)) })
	return int64(must(keys.Get(j.ctx, keyOf(0), &clientv2.GetOptions{Quorum: true})).Index)
}

func countLeaves(node *clientv2.Node) (count int) {
	if !node.Dir {
		return 1
	}
	for _, child := range node.Nodes {
		count += countLeaves(child)
	}
	return count
}

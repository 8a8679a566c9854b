// Runs the jobs of bench/jobs. A job has three commands, of which the harness times only the second: prepare-job,
// run-job and finish-job. A failed request or a wrong result ends the command with an error.
package main

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	jobTimeout = 2 * time.Minute
	// Requests for single keys cycle through this many keys, or through fewer if their values are large.
	cycledKeysMax  = 1000
	cycledBytesMax = 16 << 20
)

type jobSpec struct {
	// A key of works.
	Work string `json:"work"`
	// Clients clients run the work's step Count times in total.
	Count   int `json:"count"`
	Clients int `json:"clients"`
	// The size of one step: the keys of a list, for example, or the watchers of an event.
	Items      int    `json:"items"`
	ValueBytes int    `json:"valueBytes"`
	Prefix     string `json:"prefix"`
	Endpoint   string `json:"endpoint"`
	User       string `json:"user"`
}

// A work prepares a run, and returns its step. i counts the steps of all clients, from 0.
type work func(j *job) step
type step func(client, i int)

var works = merged(kvWorks, watchWorks, coordinationWorks, adminWorks, httpWorks, v2Works)

type job struct {
	jobSpec
	*jobs
	ctx    context.Context
	cancel context.CancelFunc
	value  string
	step   step
	// Runs after the timed steps, to check their effect or to clean up.
	finish func()
}

// jobs is the state that outlasts a run.
type jobs struct {
	driver      *driver
	current     *job
	connections map[[2]string]*clientv3.Client
	prepared    map[string]int64
}

type jobResult struct {
	Error string `json:"error"`
}

func newJobs(d *driver) *jobs {
	return &jobs{driver: d, connections: map[[2]string]*clientv3.Client{}, prepared: map[string]int64{}}
}

func (js *jobs) execute(c command) (r jobResult) {
	defer func() {
		if failure := recover(); failure != nil {
			r.Error = fmt.Sprint(failure)
			js.current.cancel()
		}
	}()
	switch j := js.current; c.Mode {
	case "prepare-job":
		random := rand.New(rand.NewPCG(js.driver.seed, 0))
		j = &job{jobSpec: c.Job, jobs: js, value: string(randomText(c.Job.ValueBytes, random)), finish: func() {}}
		j.ctx, j.cancel = context.WithTimeout(context.Background(), jobTimeout)
		js.current = j
		expect(works[j.Work] != nil, "unknown work %q", j.Work)
		j.step = works[j.Work](j)
	case "run-job":
		parallel(j.Clients, j.Count, j.step)
	case "finish-job":
		j.finish()
		j.cancel()
	}
	return r
}

// v3 returns the connection to the job's endpoint, which all of its clients share. Call it before the steps.
func (j *job) v3() *clientv3.Client {
	id := [2]string{j.Endpoint, j.User}
	if j.connections[id] == nil {
		j.connections[id] = j.driver.dial(j.Endpoint, command{User: j.User})
	}
	return j.connections[id]
}

// once prepares the data that all runs of the job share, and remembers a revision for them.
func (j *job) once(prepare func() int64) int64 {
	if _, isPrepared := j.prepared[j.Prefix]; !isPrepared {
		j.prepared[j.Prefix] = prepare()
	}
	return j.prepared[j.Prefix]
}

func (j *job) key(i int) string {
	return fmt.Sprintf("%s%08d", j.Prefix, i)
}

func (j *job) cycledKeys() int {
	return min(j.Count, cycledKeysMax, cycledBytesMax/j.ValueBytes)
}

func (j *job) cycledKey(i int) string {
	return j.key(i % j.cycledKeys())
}

// fill writes the keys from 0 to count, and returns the revision after the last write.
func (j *job) fill(count int) int64 {
	client, batch := j.v3(), max(1, min(batchPutsMax, batchBytesMax/j.ValueBytes))
	parallel(fillClients, (count+batch-1)/batch, func(_, n int) {
		var puts []clientv3.Op
		for i := n * batch; i < min((n+1)*batch, count); i++ {
			puts = append(puts, clientv3.OpPut(j.key(i), j.value))
		}
		must(client.Txn(j.ctx).Then(puts...).Commit())
	})
	return must(client.Get(j.ctx, j.key(0))).Header.Revision
}

func (j *job) fillOnce(count int) int64 {
	return j.once(func() int64 { return j.fill(count) })
}

// parallel passes the first panic of a step on to its caller.
func parallel(clients, count int, run step) {
	var group sync.WaitGroup
	var first atomic.Pointer[any]
	for client := range clients {
		group.Go(func() {
			defer func() {
				if failure := recover(); failure != nil {
					first.CompareAndSwap(nil, &failure)
				}
			}()
			for i := client; i < count && first.Load() == nil; i += clients {
				run(client, i)
			}
		})
	}
	group.Wait()
	if failure := first.Load(); failure != nil {
		panic(*failure)
	}
}

func must[T any](value T, err error) T {
	succeed(err)
	return value
}

func succeed(err error) {
	if err != nil {
		panic(err)
	}
}

func expect(holds bool, format string, values ...any) {
	if !holds {
		panic(fmt.Sprintf(format, values...))
	}
}

func equal[T comparable](what string, got, wanted T) {
	if got != wanted {
		panic(fmt.Sprintf("%s: got %.100s, expected %.100s", what, fmt.Sprint(got), fmt.Sprint(wanted)))
	}
}

func merged(tables ...map[string]work) map[string]work {
	all := map[string]work{}
	for _, table := range tables {
		maps.Copy(all, table)
	}
	return all
}

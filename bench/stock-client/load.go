package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sys/unix"
)

// By default, an open loop blocks at this many requests in flight. Latency is still measured from the scheduled time.
const inFlightMax = 4000

// outcome is the result of one request. Its revision is that of the event that the request caused, or 0 for none.
type outcome struct {
	isWrite  bool
	prefix   string
	revision int64
	err      error
}

type request func(ctx context.Context, client *clientv3.Client, random *rand.Rand) outcome

type sample struct {
	outcome
	due, sent, done time.Time
}

// load is one run of requests: a warm-up until begin, then the measured time until end.
type load struct {
	command
	begin, end time.Time
	// Canceled at the end of the measured interval.
	ctx     context.Context
	cancel  context.CancelFunc
	cpu     time.Duration
	newest  atomic.Int64
	mutex   sync.Mutex
	samples []sample
	// Called between the requests of a closed loop, and not timed.
	afterEach func()
}

func newLoad(c command) *load {
	l := &load{command: c, begin: time.Now().Add(seconds(c.Warmup)), afterEach: func() {}}
	l.ctx, l.cancel = context.WithDeadline(context.Background(), l.begin.Add(seconds(c.Seconds)))
	return l
}

// run returns when every request has its response or has timed out.
func (d *driver) run(l *load, send request) {
	var group sync.WaitGroup
	if l.Rate > 0 {
		group.Go(func() { d.openLoop(l, send, &group) })
	} else {
		for i := range l.Clients {
			group.Go(func() {
				random := rand.New(rand.NewPCG(d.seed, uint64(i)))
				for l.ctx.Err() == nil {
					l.measure(send, d.clients[i%len(d.clients)], random, time.Now())
					l.afterEach()
				}
			})
		}
	}
	time.Sleep(time.Until(l.begin))
	fmt.Println("begin")
	before := cpuTime()
	select {
	case <-l.ctx.Done():
	case <-d.stop:
	}
	l.end, l.cpu = time.Now(), cpuTime()-before
	fmt.Println("end")
	l.cancel()
	group.Wait()
}

// openLoop sends requests as a Poisson process, without waiting for responses.
func (d *driver) openLoop(l *load, send request, group *sync.WaitGroup) {
	// Use a timerfd, because Go's timers fire up to a millisecond late, which is longer than a write takes.
	descriptor, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK)
	check(err)
	timer := os.NewFile(uintptr(descriptor), "timer")
	defer timer.Close()
	arrivals := rand.New(rand.NewPCG(d.seed, 0))
	slots := make(chan struct{}, l.Outstanding)
	next := time.Now()
	for i := uint64(1); l.ctx.Err() == nil; i++ {
		next = next.Add(seconds(arrivals.ExpFloat64() / l.Rate))
		due := next
		if wait := time.Until(due); wait > 0 {
			check(unix.TimerfdSettime(descriptor, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(wait))}, nil))
			_, err := timer.Read(make([]byte, 8))
			check(err)
		}
		slots <- struct{}{}
		group.Go(func() {
			l.measure(send, d.clients[i%uint64(len(d.clients))], rand.New(rand.NewPCG(d.seed, i)), due)
			<-slots
		})
	}
}

func (l *load) measure(send request, client *clientv3.Client, random *rand.Rand, due time.Time) {
	ctx, cancel := context.WithTimeout(context.Background(), seconds(l.Timeout))
	defer cancel()
	s := sample{due: due, sent: time.Now()}
	s.outcome = send(ctx, client, random)
	s.done = time.Now()
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.samples = append(l.samples, s)
	l.newest.Store(max(l.newest.Load(), s.revision))
}

func (l *load) isMeasured(at time.Time) bool {
	return !at.Before(l.begin) && at.Before(l.end)
}

// sleepUntil returns false if the load ends first.
func (l *load) sleepUntil(at time.Time) bool {
	select {
	case <-l.ctx.Done():
		return false
	case <-time.After(time.Until(at)):
		return l.ctx.Err() == nil
	}
}

func cpuTime() time.Duration {
	var usage unix.Rusage
	check(unix.Getrusage(unix.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func currentRevision(client *clientv3.Client) int64 {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	response, err := client.Get(ctx, "/revision")
	check(err)
	return response.Header.Revision
}

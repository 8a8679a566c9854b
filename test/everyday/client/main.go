// A group of well-behaved clients: etcd's Go client for gRPC, and net/http for JSON. The only argument is a load, as
// JSON. The program connects, and then runs the load for each line "run" on stdin. It prints a result after each of
// these steps. The line "stop" ends a continuous load.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// The fields are explained in ../clients.ts.
type load struct {
	Operation, Protocol, CA                 string
	RootPassword, ExpectedError             string
	Endpoints                               []string
	Data                                    dataset
	Link                                    link
	Clients, Calls, Rounds, Addresses, From int
	PageKeys, LeaseID, LeaseSeconds         int64
	DeadlineSeconds                         float64
	PrevKV, IsContinuous                    bool
}

type result struct {
	Completed     int                 `json:"completed"`
	Errors        map[string]int      `json:"errors"`
	Reconnections int                 `json:"reconnections"`
	Seconds       float64             `json:"seconds"`
	Digests       []uint32            `json:"digests"`
	Activities    map[string]activity `json:"activities"`
}

const (
	connectingMax      = 64
	connectTimeout     = 30 * time.Second
	continuousInterval = 50 * time.Millisecond
)

var (
	resultMutex sync.Mutex
	current     = newResult()
	isStopped   atomic.Bool
)

func main() {
	l := load{Clients: 1, Calls: 1, Rounds: 1, Addresses: 1, DeadlineSeconds: 90}
	check(json.Unmarshal([]byte(os.Args[1]), &l))
	runs := make(chan struct{}, 1)
	go readCommands(runs)
	callers := l.connect()
	printResult()
	for range runs {
		if l.Operation == "bystander" {
			callers[0].bystander.run()
		} else {
			l.run(callers)
		}
		printResult()
	}
}

func readCommands(runs chan<- struct{}) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		isStopped.Store(lines.Text() == "stop")
		if lines.Text() == "run" {
			runs <- struct{}{}
		}
	}
	os.Exit(0)
}

// connect returns one caller for each concurrent call. With gRPC, the callers of a client share its connection.
func (l *load) connect() []*caller {
	callers := make([]*caller, l.Clients*l.Calls)
	slots := make(chan struct{}, connectingMax)
	var all sync.WaitGroup
	for client := range l.Clients {
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			var preparing sync.WaitGroup
			var d *dialer
			var s store
			for call := range l.Calls {
				if l.Protocol == "json" {
					d = newDialer(l, client)
					s = newJSONStore(l, d)
				} else if call == 0 {
					d = newDialer(l, client)
					s = newGRPCStore(l, d)
				}
				c := &caller{load: l, store: s, dialer: d, index: client*l.Calls + call}
				callers[c.index] = c
				preparing.Go(func() { l.attempt(connectTimeout, c.prepare) })
			}
			preparing.Wait()
		})
	}
	all.Wait()
	return callers
}

// run records the median duration of the rounds. A round ends when each call has returned, or its link is suspended.
func (l *load) run(callers []*caller) {
	var durations []float64
	for round := 0; round < l.Rounds || (l.IsContinuous && !isStopped.Load()); round++ {
		started := time.Now()
		var all sync.WaitGroup
		for _, c := range callers {
			returned := make(chan struct{})
			go func() {
				l.attempt(seconds(l.DeadlineSeconds), c.call)
				close(returned)
			}()
			all.Go(func() {
				select {
				case <-returned:
				case <-c.dialer.suspended:
				}
			})
		}
		all.Wait()
		durations = append(durations, time.Since(started).Seconds())
		if l.IsContinuous {
			time.Sleep(continuousInterval)
		}
	}
	slices.Sort(durations)
	record(func(r *result) { r.Seconds = durations[len(durations)/2] })
}

func (l *load) attempt(timeout time.Duration, call func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	err := l.checkOutcome(call(ctx))
	record(func(r *result) {
		if err == nil {
			r.Completed++
		} else {
			r.Errors[err.Error()]++
		}
	})
}

// checkOutcome returns nil if a call ended as the load expects.
func (l *load) checkOutcome(err error) error {
	switch {
	case l.ExpectedError == "":
		return err
	case err == nil:
		return fmt.Errorf("succeeded instead of failing with %q", l.ExpectedError)
	case strings.Contains(err.Error(), l.ExpectedError):
		return nil
	}
	return err
}

func newResult() result {
	return result{Errors: map[string]int{}, Digests: []uint32{}, Activities: map[string]activity{}}
}

func record(change func(*result)) {
	resultMutex.Lock()
	defer resultMutex.Unlock()
	change(&current)
}

func printResult() {
	record(func(r *result) {
		check(json.NewEncoder(os.Stdout).Encode(r))
		*r = newResult()
	})
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "everyday client:", err)
		os.Exit(1)
	}
}

func seconds(count float64) time.Duration {
	return time.Duration(count * float64(time.Second))
}

// Runs one soak load with etcd's Go client and its default settings: `soak LOAD HOST:PORT PREFIX SECONDS COUNT`. Prints one line of JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"
)

// Soak holds one client under one load, and the outcomes of its calls.
type Soak struct {
	client *clientv3.Client
	prefix string
	count  int
	until  time.Time

	calls      atomic.Int64
	reconnects atomic.Int64
	lock       sync.Mutex
	failures   map[string]int
}

func main() {
	if len(os.Args) > 2 && os.Args[1] == "session" {
		runSession(os.Args[2], os.Args[3:])
		return
	}
	if len(os.Args) != 6 {
		fmt.Fprintln(os.Stderr, "usage: soak writers|watchers|leases|large HOST:PORT PREFIX SECONDS COUNT")
		os.Exit(2)
	}
	seconds, _ := strconv.ParseFloat(os.Args[4], 64)
	count, _ := strconv.Atoi(os.Args[5])
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{os.Args[2]}})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	soak := &Soak{client: client, prefix: os.Args[3], count: count, until: time.Now().Add(time.Duration(seconds * float64(time.Second)))}
	soak.failures = map[string]int{}
	loads := map[string]func(){"writers": soak.writers, "watchers": soak.watchers, "leases": soak.leases, "large": soak.large}
	load, isKnown := loads[os.Args[1]]
	if !isKnown {
		fmt.Fprintln(os.Stderr, "no such load:", os.Args[1])
		os.Exit(2)
	}
	go soak.countReconnects()
	load()
	json.NewEncoder(os.Stdout).Encode(map[string]any{"calls": soak.calls.Load(), "failures": soak.failures, "reconnects": soak.reconnects.Load()})
}

func (soak *Soak) isOver() bool {
	return time.Now().After(soak.until)
}

// done counts a call and reports whether it succeeded.
func (soak *Soak) done(what string, err error) bool {
	soak.calls.Add(1)
	if err != nil {
		soak.fail(what + ": " + err.Error())
	}
	return err == nil
}

func (soak *Soak) fail(text string) {
	soak.lock.Lock()
	defer soak.lock.Unlock()
	soak.failures[text]++
}

// countReconnects counts how often the connection leaves the ready state.
func (soak *Soak) countReconnects() {
	connection := soak.client.ActiveConnection()
	for state := connection.GetState(); connection.WaitForStateChange(context.Background(), state); {
		if state == connectivity.Ready {
			soak.reconnects.Add(1)
		}
		state = connection.GetState()
	}
}

// inParallel runs step for the indexes 0 to count-1, with at most width running at a time.
func inParallel(count, width int, step func(index int)) {
	var group sync.WaitGroup
	slots := make(chan struct{}, width)
	for index := 0; index < count; index++ {
		group.Add(1)
		slots <- struct{}{}
		go func(index int) {
			defer group.Done()
			step(index)
			<-slots
		}(index)
	}
	group.Wait()
}

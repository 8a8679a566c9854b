// Puts a load on one connection with etcd's Go client: `streams LOAD HOST:PORT COUNT`. Prints one line of JSON with the number of
// connection losses and the failed calls.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

const (
	width       = 4
	windowBytes = 65_536
	valueBytes  = 60_000
)

var (
	lost     atomic.Int64
	lock     sync.Mutex
	failures = map[string]int{}
)

func main() {
	loads := map[string]func(*clientv3.Client, int){"windows": windows, "cancels": cancels, "metadata": largeMetadata, "pings": pings, "advice": advice}
	if len(os.Args) != 4 || loads[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: streams windows|cancels|metadata|pings|advice HOST:PORT COUNT")
		os.Exit(2)
	}
	count, _ := strconv.Atoi(os.Args[3])
	options := []grpc.DialOption{}
	if os.Args[1] == "windows" {
		options = append(options, grpc.WithInitialWindowSize(windowBytes))
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{os.Args[2]}, DialOptions: options, Logger: zap.NewNop()})
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	go countLosses(client.ActiveConnection())
	loads[os.Args[1]](client, count)
	_, err = client.Get(context.Background(), "after")
	failed("after", err)
	json.NewEncoder(os.Stdout).Encode(map[string]any{"lost": lost.Load(), "failures": failures})
}

// windows reads values that fill a stream's fixed flow-control window.
func windows(client *clientv3.Client, count int) {
	_, err := client.Put(context.Background(), "large", strings.Repeat("x", valueBytes))
	failed("put", err)
	inParallel(count, func(int) {
		response, err := client.Get(context.Background(), "large")
		if !failed("get", err) && len(response.Kvs[0].Value) != valueBytes {
			failed("get", fmt.Errorf("%d bytes", len(response.Kvs[0].Value)))
		}
	})
}

// cancels opens one stream per watcher and cancels them all at once, while another watcher stays open.
func cancels(client *clientv3.Client, count int) {
	staying := client.Watch(context.Background(), "stays", clientv3.WithCreatedNotify())
	<-staying
	several, cancel := context.WithCancel(context.Background())
	for index := 0; index < count; index++ {
		// Different metadata makes the client open a separate stream.
		own := metadata.AppendToOutgoingContext(several, "watcher", strconv.Itoa(index))
		<-client.Watch(own, "watched", clientv3.WithCreatedNotify())
	}
	cancel()
	_, err := client.Put(context.Background(), "stays", "here")
	failed("put", err)
	if response := <-staying; len(response.Events) != 1 {
		failed("watch", fmt.Errorf("no event: %v", response.Err()))
	}
}

// largeMetadata sends metadata as large as a token with groups plus the baggage of a service mesh.
func largeMetadata(client *clientv3.Client, count int) {
	laden := metadata.AppendToOutgoingContext(context.Background(), "baggage", strings.Repeat("x", count))
	_, err := client.Get(laden, "key")
	failed("get", err)
}

// pings sends sequential reads. The client sends a BDP ping after each response.
func pings(client *clientv3.Client, count int) {
	for index := 0; index < count; index++ {
		_, err := client.Get(context.Background(), "pings")
		failed("get", err)
	}
}

// advice provokes an error that has advice. The client must recognize the error, and find the advice in the status details.
func advice(client *clientv3.Client, count int) {
	for index := 0; index < count; index++ {
		_, err := pb.NewMaintenanceClient(client.ActiveConnection()).Downgrade(context.Background(), &pb.DowngradeRequest{Version: "3.6"})
		if !errors.Is(rpctypes.Error(err), rpctypes.ErrInvalidDowngradeTargetVersion) {
			failed("match", fmt.Errorf("not recognized: %v", err))
		}
		details := append(status.Convert(err).Details(), nil)
		if found, _ := details[0].(*errdetails.LocalizedMessage); !strings.HasPrefix(found.GetMessage(), "3.6: no version is a valid target") {
			failed("details", fmt.Errorf("no advice: %v", details))
		}
	}
}

func countLosses(connection *grpc.ClientConn) {
	for state := connection.GetState(); connection.WaitForStateChange(context.Background(), state); state = connection.GetState() {
		if state == connectivity.Ready {
			lost.Add(1)
		}
	}
}

func inParallel(count int, step func(index int)) {
	var group sync.WaitGroup
	for worker := 0; worker < width; worker++ {
		group.Add(1)
		go func(first int) {
			defer group.Done()
			for index := first; index < count; index += width {
				step(index)
			}
		}(worker)
	}
	group.Wait()
}

func failed(what string, err error) bool {
	if err != nil {
		lock.Lock()
		defer lock.Unlock()
		failures[what+": "+err.Error()]++
	}
	return err != nil
}

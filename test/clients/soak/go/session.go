// Executes the commands of ../session.ts with etcd's Go client.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const putTimeout = time.Minute

// The credentials are empty, a user and a password, or the files of a CA, a certificate and its key.
func runSession(endpoints string, credentials []string) {
	config := clientv3.Config{Endpoints: strings.Split(endpoints, ",")}
	switch len(credentials) {
	case 2:
		config.Username, config.Password = credentials[0], credentials[1]
	case 3:
		config.TLS = loadTLS(credentials[0], credentials[1], credentials[2])
	}
	client, err := clientv3.New(config)
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var command, key string
		var ttl int
		fmt.Sscan(lines.Text(), &command, &key, &ttl)
		switch command {
		case "watch":
			err = startWatch(client, key)
		case "lease":
			err = holdLease(client, key, ttl)
		case "put":
			err = putKey(client, key)
		default:
			log.Fatal("no such command: ", command)
		}
		reportError(key, err)
		fmt.Println("done", key)
	}
}

func reportError(key string, err error) {
	if err != nil {
		fmt.Println("error", key, err)
	}
}

func loadTLS(caFile, certFile, keyFile string) *tls.Config {
	certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		log.Fatal(err)
	}
	ca, err := os.ReadFile(caFile)
	if err != nil {
		log.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: roots}
}

func startWatch(client *clientv3.Client, key string) error {
	responses := client.Watch(context.Background(), key, clientv3.WithCreatedNotify())
	created := <-responses
	go func() {
		for response := range responses {
			reportError(key, response.Err())
			for _, event := range response.Events {
				fmt.Println("event", key, string(event.Kv.Value))
			}
		}
	}()
	return created.Err()
}

func holdLease(client *clientv3.Client, key string, ttl int) error {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(ttl))
	if err != nil {
		return err
	}
	go func() {
		<-session.Done()
		fmt.Println("error", key, "the session has ended")
	}()
	return putKey(client, key, clientv3.WithLease(session.Lease()))
}

func putKey(client *clientv3.Client, key string, options ...clientv3.OpOption) error {
	ctx, cancel := context.WithTimeout(context.Background(), putTimeout)
	defer cancel()
	_, err := client.Put(ctx, key, "held", options...)
	return err
}

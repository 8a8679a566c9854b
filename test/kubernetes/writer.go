// An application with etcd's client. It puts one key at a time, and prints the outcome of each put.
// Arguments: the endpoints with commas between them, the keys' prefix, the timeout, and optionally a folder with ca.crt, tls.crt and tls.key.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

func main() {
	timeout := must(time.ParseDuration(os.Args[3]))
	config := clientv3.Config{
		Endpoints:            strings.Split(os.Args[1], ","),
		Logger:               zap.NewNop(),
		DialKeepAliveTime:    10 * time.Second,
		DialKeepAliveTimeout: 5 * time.Second,
	}
	if len(os.Args) > 4 {
		folder := os.Args[4]
		certificate := must(tls.LoadX509KeyPair(folder+"/tls.crt", folder+"/tls.key"))
		config.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: x509.NewCertPool()}
		config.TLS.RootCAs.AppendCertsFromPEM(must(os.ReadFile(folder + "/ca.crt")))
	}
	client := must(clientv3.New(config))
	for i := 0; ; i++ {
		key, began := fmt.Sprintf("%s%08d", os.Args[2], i), time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		_, err := client.Put(ctx, key, "value")
		cancel()
		if err != nil {
			fmt.Println("failed", time.Now().Format(time.RFC3339Nano), err)
		} else {
			fmt.Println("ok", key, time.Since(began).Milliseconds())
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// Starts the servers of Kubernetes' storage tests as separate processes. build.ts adds this file to a temporary copy of the package
// k8s.io/apiserver/pkg/storage/etcd3/testserver, and replaces its call of embed.StartEtcd with startExternal. There is no fallback to
// the embedded etcd.
package testserver

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
)

const (
	startTimeout   = 60 * time.Second
	requestTimeout = 10 * time.Second
	pollInterval   = 20 * time.Millisecond
)

// settings is the JSON value of the variable STORAGE_SERVER.
type settings struct {
	Command []string
	// No port is used twice, because the tests do not close their clients, which would reconnect to the server of a later test.
	Ports []int
	// The file that receives one serverRecord per line.
	Records string
}

// serverRecord holds what a server reported in its own metrics at the end of its test.
type serverRecord struct {
	Test      string  `json:"test"`
	IsQuorate bool    `json:"isQuorate"`
	Requests  float64 `json:"requests"`
}

// externalServer has those fields and methods of embed.Etcd that RunEtcd uses.
type externalServer struct {
	Server *externalServer

	t         T
	records   string
	clientURL string
	client    *http.Client
	process   *exec.Cmd
	log       bytes.Buffer
	exited    chan struct{}
}

var portsUsed atomic.Int32

func startExternal(t T, cfg *embed.Config) (*externalServer, error) {
	var given settings
	if err := json.Unmarshal([]byte(os.Getenv("STORAGE_SERVER")), &given); err != nil {
		return nil, fmt.Errorf("STORAGE_SERVER: %w", err)
	}
	used := int(portsUsed.Add(2))
	if used > len(given.Ports) {
		return nil, fmt.Errorf("the tests need more than %d ports", len(given.Ports))
	}
	tlsConfig, err := cfg.ClientTLSInfo.ClientConfig()
	if err != nil {
		return nil, err
	}
	s := &externalServer{
		t:         t,
		records:   given.Records,
		clientURL: withPort(cfg.ListenClientUrls[0], given.Ports[used-2]),
		client:    &http.Client{Timeout: requestTimeout, Transport: &http.Transport{TLSClientConfig: tlsConfig}},
		exited:    make(chan struct{}),
	}
	s.Server = s
	flags := flagsOf(cfg, s.clientURL, withPort(cfg.ListenPeerUrls[0], given.Ports[used-1]))
	s.process = exec.Command(given.Command[0], append(given.Command[1:], flags...)...)
	s.process.Stdout, s.process.Stderr = &s.log, &s.log
	// Pdeathsig ends the server if a test panics or the test binary is killed.
	s.process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := s.process.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = s.process.Wait()
		close(s.exited)
	}()
	if err := s.waitUntilHealthy(); err != nil {
		s.Stop()
		return nil, fmt.Errorf("the server did not start: %w\n%s", err, &s.log)
	}
	return s, nil
}

func withPort(address url.URL, port int) string {
	address.Host = net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	return address.String()
}

// flagsOf translates the settings that the tests change.
func flagsOf(cfg *embed.Config, clientURL, peerURL string) []string {
	flags := []string{
		"--name=" + cfg.Name,
		"--data-dir=" + filepath.Join(cfg.Dir, "data"),
		"--listen-client-urls=" + clientURL,
		"--advertise-client-urls=" + clientURL,
		"--listen-peer-urls=" + peerURL,
		"--initial-advertise-peer-urls=" + peerURL,
		"--initial-cluster=" + cfg.Name + "=" + peerURL,
		fmt.Sprintf("--unsafe-no-fsync=%t", cfg.UnsafeNoFsync),
	}
	if cfg.WatchProgressNotifyInterval != 0 {
		flags = append(flags, "--watch-progress-notify-interval="+cfg.WatchProgressNotifyInterval.String())
	}
	if cfg.QuotaBackendBytes != 0 {
		flags = append(flags, fmt.Sprintf("--quota-backend-bytes=%d", cfg.QuotaBackendBytes))
	}
	if tls := cfg.ClientTLSInfo; !tls.Empty() {
		flags = append(flags, "--cert-file="+tls.CertFile, "--key-file="+tls.KeyFile, "--trusted-ca-file="+tls.TrustedCAFile)
	}
	return flags
}

// waitUntilHealthy polls over HTTP, so that every gRPC request in the server's metrics comes from a test.
func (s *externalServer) waitUntilHealthy() error {
	deadline := time.Now().Add(startTimeout)
	for {
		_, err := s.get("/health")
		if err == nil || time.Now().After(deadline) {
			return err
		}
		select {
		case <-s.exited:
			return fmt.Errorf("%s", s.process.ProcessState)
		case <-time.After(pollInterval):
		}
	}
}

// get reuses one connection, because the TLS test deletes its certificates before Close, and etcd reads them at each handshake.
func (s *externalServer) get(path string) (string, error) {
	response, err := s.client.Get(s.clientURL + path)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("GET %s: %s: %s", path, response.Status, body)
	}
	return string(body), err
}

func (s *externalServer) record() error {
	metrics, err := s.get("/metrics")
	if err != nil {
		return err
	}
	record := serverRecord{Test: s.t.Name(), IsQuorate: strings.Contains(metrics, "\nquorate_")}
	for line := range strings.SplitSeq(metrics, "\n") {
		if strings.HasPrefix(line, "grpc_server_started_total{") {
			count, err := strconv.ParseFloat(line[strings.LastIndexByte(line, ' ')+1:], 64)
			if err != nil {
				return err
			}
			record.Requests += count
		}
	}
	file, err := os.OpenFile(s.records, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	return json.NewEncoder(file).Encode(record)
}

// Close fails the test if the server no longer responds, for example because it crashed.
func (s *externalServer) Close() {
	err := s.record()
	s.Stop()
	if err != nil {
		s.t.Errorf("the server's metrics could not be recorded: %v\n%s", err, &s.log)
	}
}

func (s *externalServer) Stop() {
	_ = syscall.Kill(-s.process.Process.Pid, syscall.SIGKILL)
	<-s.exited
	s.client.CloseIdleConnections()
}

// ReadyNotify and Err return closed channels, because startExternal waits until the server is ready, and Close reports its failures.
func (s *externalServer) ReadyNotify() <-chan error { return closedChannel() }
func (s *externalServer) Err() <-chan error         { return closedChannel() }
func (s *externalServer) Cluster() *externalServer  { return s }
func (s *externalServer) ClientURLs() []string      { return []string{s.clientURL} }

func closedChannel() <-chan error {
	channel := make(chan error)
	close(channel)
	return channel
}

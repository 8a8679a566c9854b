// A TCP proxy that closes all of its connections once, to interrupt a snapshot transfer. io.CopyN uses splice(2), so the
// proxy takes little of the CPU time that the servers share with it.
package main

import (
	"context"
	"io"
	"net"
	"sync/atomic"
)

const proxyStepBytes = 1 << 20

type proxy struct {
	// Both directions so far. An open connection is counted in whole steps.
	bytes      atomic.Int64
	cutAtBytes int64
	// Canceled at the cut.
	uncut context.Context
	cut   context.CancelFunc
}

type proxyStatus struct {
	Bytes int64 `json:"bytes"`
	IsCut bool  `json:"isCut"`
}

// startProxy forwards from c.Endpoints[0] to c.Endpoints[1] until the process exits, and cuts after c.Bytes.
func startProxy(c command) *proxy {
	listener, err := net.Listen("tcp", c.Endpoints[0])
	check(err)
	p := &proxy{cutAtBytes: c.Bytes}
	p.uncut, p.cut = context.WithCancel(context.Background())
	go func() {
		for {
			incoming, err := listener.Accept()
			check(err)
			go p.serve(incoming, c.Endpoints[1])
		}
	}()
	return p
}

func (p *proxy) status() proxyStatus {
	return proxyStatus{Bytes: p.bytes.Load(), IsCut: p.uncut.Err() != nil}
}

func (p *proxy) serve(incoming net.Conn, target string) {
	outgoing, err := net.Dial("tcp", target)
	if err != nil {
		incoming.Close()
		return
	}
	if p.uncut.Err() == nil {
		defer context.AfterFunc(p.uncut, func() { incoming.Close() })()
	}
	go p.forward(outgoing, incoming)
	p.forward(incoming, outgoing)
}

func (p *proxy) forward(from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	for {
		count, err := io.CopyN(to, from, proxyStepBytes)
		if p.bytes.Add(count) >= p.cutAtBytes {
			p.cut()
		}
		if err != nil {
			return
		}
	}
}

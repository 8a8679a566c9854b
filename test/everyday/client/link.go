// Dials a client's connections, counts reconnections, and emulates its network link. The emulation is inside the client
// because a relay process would take CPU time from the servers, and would hide the client's source address.
package main

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

type link struct {
	RttMs, BytesPerSecond, PauseSeconds float64
	PauseAfterBytes                     int64
	IsSuspended                         bool
}

const (
	chunkBytesMax     = 64 << 10
	chunksInFlightMax = 1024
	// A sleep that overshoots by up to this much is made up for, so that the link reaches its rate.
	burst = 20 * time.Millisecond
)

type dialer struct {
	link
	tcp     net.Dialer
	dialed  sync.Map
	crossed atomic.Int64
	pause   sync.Once
	// Closed when the link has stopped permanently.
	suspended chan struct{}
}

type chunk struct {
	bytes []byte
	due   time.Time
}

func newDialer(l *load, client int) *dialer {
	d := &dialer{link: l.Link, suspended: make(chan struct{})}
	if l.Addresses > 1 {
		// Loads with a single address use 127.0.0.1.
		d.tcp.LocalAddr = &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+client%l.Addresses))}
	}
	return d
}

func (d *dialer) dial(ctx context.Context, address string) (net.Conn, error) {
	if _, isRepeated := d.dialed.LoadOrStore(address, true); isRepeated {
		record(func(r *result) { r.Reconnections++ })
	}
	socket, err := d.tcp.DialContext(ctx, "tcp", address)
	if err != nil || d.link == (link{}) {
		return socket, err
	}
	near, far := net.Pipe()
	go d.forward(socket, far)
	go d.forward(far, socket)
	return near, nil
}

// forward throttles its reads, so that the sender gets the backpressure of a slow link.
func (d *dialer) forward(from, to net.Conn) {
	inFlight := make(chan chunk, chunksInFlightMax)
	defer close(inFlight)
	go deliver(inFlight, to)
	buffer := make([]byte, chunkBytesMax)
	var busyUntil time.Time
	for {
		count, err := from.Read(buffer)
		if err != nil {
			return
		}
		if d.PauseAfterBytes > 0 && d.crossed.Add(int64(count)) > d.PauseAfterBytes {
			// Do blocks the other direction too, until the pause is over.
			d.pause.Do(d.waitOutPause)
		}
		if d.BytesPerSecond > 0 {
			if time.Since(busyUntil) > burst {
				busyUntil = time.Now()
			}
			busyUntil = busyUntil.Add(seconds(float64(count) / d.BytesPerSecond))
			time.Sleep(time.Until(busyUntil))
		}
		inFlight <- chunk{bytes.Clone(buffer[:count]), time.Now().Add(seconds(d.RttMs / 2000))}
	}
}

func (d *dialer) waitOutPause() {
	if d.IsSuspended {
		close(d.suspended)
		select {}
	}
	time.Sleep(seconds(d.PauseSeconds))
}

func deliver(inFlight <-chan chunk, to net.Conn) {
	defer to.Close()
	for c := range inFlight {
		time.Sleep(time.Until(c.due))
		// After a failed write, the read in the other direction fails too, and closes the connection.
		to.Write(c.bytes)
	}
}

package main

import (
	"slices"
	"time"
)

// latency is in milliseconds.
type latency struct {
	Count int     `json:"count"`
	P50   float64 `json:"p50"`
	P99   float64 `json:"p99"`
	P999  float64 `json:"p999"`
	Max   float64 `json:"max"`
}

// result is read by test/support/loads/driver.ts.
type result struct {
	Leader  string  `json:"leader"`
	Seconds float64 `json:"seconds"`
	// All requests, those of the warm-up included.
	Sent int `json:"sent"`
	// Successful responses within the measured time.
	Requests int `json:"requests"`
	// Measured from the scheduled time, over all requests scheduled in the measured interval, including failed ones.
	Write latency `json:"write"`
	Get   latency `json:"get"`
	// For put-or-get: the writes and gets together.
	Both latency `json:"both"`
	// Measured from the scheduled time of a write until a watcher receives its event.
	Event latency `json:"event"`
	// How far the sends of an open loop lagged behind their schedule.
	Late  latency `json:"late"`
	Lists []list  `json:"lists"`
	// The longest time without a successful response, in milliseconds.
	LongestGap float64        `json:"longestGap"`
	Errors     map[string]int `json:"errors"`
	CPUSeconds float64        `json:"cpuSeconds"`
}

func (l *load) summarize() result {
	r := result{Sent: len(l.samples), Seconds: l.end.Sub(l.begin).Seconds(), CPUSeconds: l.cpu.Seconds(), Errors: map[string]int{}, Lists: []list{}}
	var writes, gets, late []time.Duration
	previous, gap := l.begin, time.Duration(0)
	for _, s := range l.samples {
		if s.err != nil {
			r.Errors[s.err.Error()]++
		} else if l.isMeasured(s.done) {
			r.Requests++
			previous, gap = s.done, max(gap, s.done.Sub(previous))
		}
		if !l.isMeasured(s.due) {
			continue
		}
		late = append(late, s.sent.Sub(s.due))
		if s.isWrite {
			writes = append(writes, s.done.Sub(s.due))
		} else {
			gets = append(gets, s.done.Sub(s.due))
		}
	}
	r.Write, r.Get, r.Late = percentiles(writes), percentiles(gets), percentiles(late)
	if l.Mode == "put-or-get" {
		r.Both = percentiles(append(writes, gets...))
	}
	r.LongestGap = milliseconds(max(gap, l.end.Sub(previous)))
	return r
}

func percentiles(times []time.Duration) latency {
	if len(times) == 0 {
		return latency{}
	}
	slices.Sort(times)
	at := func(share float64) float64 {
		return milliseconds(times[min(int(share*float64(len(times))), len(times)-1)])
	}
	return latency{Count: len(times), P50: at(0.5), P99: at(0.99), P999: at(0.999), Max: at(1)}
}

func milliseconds(d time.Duration) float64 {
	return float64(d.Microseconds()) / 1e3
}

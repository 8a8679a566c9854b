package main

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
)

// kind is a type of Kubernetes object. Values are in Kubernetes' storage format, so a real API server can start on them.
type kind struct {
	prefix, apiVersion, name string
	bytesMin, bytesMax       int
	namespaces               int
	// If set, objects are copies of the corpus, which decides their names and sizes.
	family *family
}

var (
	leaseKind = &kind{"/registry/leases/", "coordination.k8s.io/v1", "Lease", 500, 500, 1, nil}
	podKind   = &kind{"/registry/pods/", "v1", "Pod", 2000, 8000, 50, nil}
	eventKind = &kind{"/registry/events/", "v1", "Event", 500, 900, 50, nil}
)

type object struct {
	kind            *kind
	namespace, name string
	bytes           int
	// 0 before its creation.
	revision int64
	// If set, the object is a copy of this template, and name is its whole key.
	template *template
}

func (k *kind) newObject(random *rand.Rand) *object {
	if k.family != nil {
		return k.family.newCopy(random)
	}
	namespace := fmt.Sprintf("namespace-%d", random.IntN(k.namespaces))
	name := fmt.Sprintf("object-%016x", random.Uint64())
	return &object{kind: k, namespace: namespace, name: name, bytes: k.bytesMin + random.IntN(k.bytesMax-k.bytesMin+1)}
}

func (o *object) key() string {
	if o.template != nil {
		return o.name
	}
	return o.kind.prefix + o.namespace + "/" + o.name
}

// newValue is a runtime.Unknown around an object with metadata only. An annotation of fresh random text gives it its size.
func (o *object) newValue(random *rand.Rand) string {
	if o.template != nil {
		return o.template.render(o.name, random)
	}
	const framingBytes = 36
	textBytes := o.bytes - framingBytes - len(o.name) - len(o.namespace) - len(o.kind.apiVersion) - len(o.kind.name)
	annotation := field(field(nil, 1, []byte("payload")), 2, randomText(textBytes, random))
	metadata := field(field(field(nil, 1, []byte(o.name)), 3, []byte(o.namespace)), 12, annotation)
	typeMeta := field(field(nil, 1, []byte(o.kind.apiVersion)), 2, []byte(o.kind.name))
	return string(field(field([]byte("k8s\x00"), 1, typeMeta), 2, field(nil, 1, metadata)))
}

func field(to []byte, number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(to, number, protowire.BytesType), content)
}

// randomText returns random printable characters, so that no two values are alike.
func randomText(count int, random *rand.Rand) []byte {
	text := make([]byte, count+8)
	for at := 0; at < count; at += 8 {
		binary.LittleEndian.PutUint64(text[at:], random.Uint64()&0x1f1f1f1f1f1f1f1f|0x4040404040404040)
	}
	return text[:count]
}

// pool holds the objects without a request in flight, so that a comparison fails only if the server is wrong.
type pool struct {
	mutex sync.Mutex
	idle  []*object
}

// take returns nil if the pool is empty.
func (p *pool) take(random *rand.Rand) *object {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if len(p.idle) == 0 {
		return nil
	}
	at, last := random.IntN(len(p.idle)), len(p.idle)-1
	o := p.idle[at]
	p.idle[at] = p.idle[last]
	p.idle = p.idle[:last]
	return o
}

func (p *pool) add(o *object) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.idle = append(p.idle, o)
}

package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
)

const (
	// Objects are created for this many groups at a time, and a group has groupSize objects on average.
	openGroups, groupSize = 16, 20
	// The number of distinct suffixes.
	suffixCount = 27 * 27 * 27 * 27 * 27
)

var secretKind = &kind{prefix: "/registry/secrets/"}

var stages = []string{"prod", "stag", "test", "perf", "demo", "beta", "dev1", "dev2", "euw1", "use1"}

// family is the part of the corpus that has one kind.
type family struct {
	*kind
	// The family's share of the bytes that a fill writes.
	share     float64
	pool      *pool
	templates []*template
	byStem    map[string]*template
	meanBytes float64
	mutex     sync.Mutex
	groups    [openGroups]string
	serial    uint64
}

// loadCorpus makes all objects copies of the templates in the file, which bench/scale/corpus.ts wrote.
func (d *driver) loadCorpus(path string) {
	var file struct{ Kvs []*template }
	text, err := os.ReadFile(path)
	check(err)
	check(json.Unmarshal(text, &file))
	d.objects = &objects{}
	d.families = []*family{
		{kind: podKind, share: 0.85, pool: &d.objects.pods},
		{kind: leaseKind, share: 0.005, pool: &d.objects.leases},
		{kind: eventKind, share: 0.02, pool: &pool{}},
		{kind: &kind{prefix: "/registry/minions/"}, share: 0.025, pool: &pool{}},
		{kind: &kind{prefix: "/registry/example.com/"}, share: 0.05, pool: &pool{}},
		{kind: secretKind, share: 0.05, pool: &pool{}},
	}
	for _, f := range d.families {
		f.kind.family, f.byStem = f, map[string]*template{}
		for _, t := range file.Kvs {
			if bytes.HasPrefix(t.Key, []byte(f.prefix)) && bytes.HasSuffix(t.Key, []byte("-zzzzz")) {
				t.findSlots()
				f.templates, f.byStem[stemOf(string(t.Key))] = append(f.templates, t), t
				f.meanBytes += float64(len(t.Key) + len(t.Value))
			}
		}
		f.meanBytes /= float64(len(f.templates))
	}
}

func nameAt(key string) int {
	return strings.LastIndexByte(key, '/') + 1
}

// stemOf returns the part of the name that identifies the template.
func stemOf(key string) string {
	return key[nameAt(key) : len(key)-tailBytes]
}

func (f *family) objectOf(key string) *object {
	return &object{kind: f.kind, template: f.byStem[stemOf(key)], name: key}
}

func (f *family) newCopy(random *rand.Rand) *object {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	group := &f.groups[random.IntN(openGroups)]
	if *group == "" || random.IntN(groupSize) == 0 {
		key := string(f.templates[random.IntN(len(f.templates))].Key)
		key = strings.Replace(key[:len(key)-tailBytes], "-xxxx/", "-"+stages[random.IntN(len(stages))]+"/", 1)
		*group = key + spell(random.Uint64(), groupBytes) + "-"
	}
	f.serial++
	return f.objectOf(*group + spell(f.serial*stride%suffixCount, suffixBytes))
}

func spell(number uint64, length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i], number = nameAlphabet[number%uint64(len(nameAlphabet))], number/uint64(len(nameAlphabet))
	}
	return string(text)
}

// nextWrite takes the object of a fill's next write. The caller returns it to its family's pool.
func (d *driver) nextWrite(updateShare float64, random *rand.Rand) *object {
	var chosen *family
	total := 0.0
	for _, f := range d.families {
		weight := f.share / f.meanBytes
		if total += weight; random.Float64()*total < weight {
			chosen = f
		}
	}
	if random.Float64() < updateShare {
		if o := chosen.pool.take(random); o != nil {
			return o
		}
	}
	return chosen.newCopy(random)
}

// writeSample writes c.Keys writes of a fill to a file. Each key and each value follows its length (32 bits, big-endian).
func (d *driver) writeSample(c command) {
	file, err := os.Create(c.Path)
	check(err)
	out, random := bufio.NewWriter(file), rand.New(rand.NewPCG(d.seed, 0))
	for range c.Keys {
		o := d.nextWrite(0.5, random)
		for _, text := range []string{o.key(), o.newValue(random)} {
			out.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(text))), text...))
		}
		o.kind.family.pool.add(o)
	}
	check(out.Flush())
	check(file.Close())
}

package main

import (
	"bytes"
	"encoding/binary"
	"hash/fnv"
	"math/rand/v2"
	"regexp"
	"strconv"
	"time"
)

// template is an object as a real API server stored it. Copies differ in their slots, which keep their lengths, so the
// protobuf encoding stays valid. bench/scale/vocabulary.ts defines the placeholders.
type template struct {
	Key, Value []byte
	slots      []slot
}

// scope is the set of values that have the same text in a slot.
type scope int

const (
	perGroup scope = iota // The replicas of a workload.
	perNode
	perObject
	perVersion
)

type slot struct {
	lo, hi int
	scope  scope
	// A hash of the original text, so that text that occurs twice in the template is also equal in a copy.
	salt  uint64
	write writer
}

type writer func(to []byte, key string, random *rand.PCG, at time.Time)

const (
	// Every name ends with "-GROUP-SUFFIX", and every namespace of a workload with "-STAGE".
	groupBytes, suffixBytes, stageBytes = 10, 5, 4
	tailBytes                           = groupBytes + 1 + suffixBytes
	nameAlphabet                        = "bcdfghjklmnpqrstvwxz2456789"
	nodeCount                           = 5000
	encryptedPrefix                     = "k8s:enc:aescbc:v1:key1:"
	// The placeholders for times, in seconds since the Unix epoch.
	createdPlaceholder, updatedPlaceholder = 1767225600, 1769990400
	uidPattern                             = `([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})`
)

// The first pattern that matches a text decides. The slot is the pattern's group.
var patterns = []struct {
	*regexp.Regexp
	scope scope
	write writer
}{
	{regexp.MustCompile(`(q{10})`), perObject, func(to []byte, key string, _ *rand.PCG, _ time.Time) { copy(to, key[len(key)-tailBytes:]) }},
	{regexp.MustCompile(`access-(z{5})`), perObject, characters(nameAlphabet)},
	{regexp.MustCompile(`(z{5})`), perObject, func(to []byte, key string, _ *rand.PCG, _ time.Time) { copy(to, key[len(key)-suffixBytes:]) }},
	{regexp.MustCompile(`-(x{4})`), perObject, func(to []byte, key string, _ *rand.PCG, _ time.Time) { copy(to, key[nameAt(key)-1-stageBytes:]) }},
	{regexp.MustCompile(`(j{10}-w{5})`), perNode, characters(nameAlphabet)},
	{regexp.MustCompile(`10\.(111\.111\.111)`), perObject, writeAddress},
	{regexp.MustCompile(`10\.(222\.222\.222)`), perNode, writeAddress},
	{regexp.MustCompile(`containerd://(7{64})`), perVersion, writeHex},
	{regexp.MustCompile(`containerd://([0-9a-f]{64})`), perObject, writeHex},
	{regexp.MustCompile(`(c{8}[0-9a-f]{56})`), perObject, writeHex},
	{regexp.MustCompile(`([0-9a-f]{64})`), perGroup, writeHex},
	{regexp.MustCompile(`(7{6})`), perVersion, characters("123456789")},
	// The restartCount of a container status, between its ready and image fields.
	{regexp.MustCompile(`\x20\x01\x28(\x4d)\x32`), perVersion, characters("\x01\x02\x03\x04\x05\x06\x07\x08")},
	// The UID of an object or of its owner follows the tag and length of its protobuf field, or its JSON name.
	{regexp.MustCompile(`q{10}\x22\x24` + uidPattern), perGroup, writeHex},
	{regexp.MustCompile(`(?:[\x12\x1a\x22\x2a]\x24|uid\\?":\\?")` + uidPattern), perObject, writeHex},
	{regexp.MustCompile(`(2026-02-02T00:00:00Z)`), perVersion, writeTextTime},
	{regexp.MustCompile(`(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ)`), perObject, writeTextTime},
}

func (t *template) findSlots() {
	if bytes.HasPrefix(t.Value, []byte(encryptedPrefix)) {
		t.slots = []slot{{lo: len(encryptedPrefix), hi: len(t.Value), scope: perVersion, write: writeCiphertext}}
		return
	}
	isTaken, scopes := map[int]bool{}, map[string]scope{}
	for _, p := range patterns {
		for _, match := range p.FindAllSubmatchIndex(t.Value, -1) {
			lo, hi := match[2], match[3]
			text := string(t.Value[lo:hi])
			if _, isKnown := scopes[text]; !isKnown {
				scopes[text] = p.scope
			}
			if !isTaken[lo] {
				isTaken[lo] = true
				t.slots = append(t.slots, slot{lo, hi, scopes[text], hashOf(text), p.write})
			}
		}
	}
	// A protobuf time is field 1, with the seconds as a varint of five bytes, and then field 2, with the nanoseconds.
	for at := 1; at+7 <= len(t.Value); at++ {
		unix, length := binary.Uvarint(t.Value[at:])
		if t.Value[at-1] != 0x08 || length != 5 || t.Value[at+5] != 0x10 || unix < createdPlaceholder-1e8 {
			continue
		}
		s := slot{at, at + 5, perObject, uint64(at), writeSeconds}
		// The time of the kubelet's entry in managedFields also changes with every update.
		if unix == updatedPlaceholder || bytes.Contains(t.Value[max(0, at-50):at], []byte("kubelet\x12\x06Update")) {
			s.scope, s.salt = perVersion, 0
		}
		t.slots = append(t.slots, s)
		if t.Value[at+6] != 0 {
			t.slots = append(t.slots, slot{at + 6, at + 11, perVersion, 0, writeNanoseconds})
		}
	}
}

// render returns a new version of the object. All that stays the same between versions is derived from the key.
func (t *template) render(key string, random *rand.Rand) string {
	own := hashOf(key)
	seeds := [...]uint64{perGroup: hashOf(key[:len(key)-suffixBytes]), perNode: own % nodeCount, perObject: own, perVersion: random.Uint64()}
	const month = 30 * 24 * 3600
	created := time.Unix(int64(createdPlaceholder+seeds[perGroup]%month+own%600), 0)
	updated := time.Unix(int64(updatedPlaceholder+seeds[perVersion]%month), 0)
	value := bytes.Clone(t.Value)
	var source rand.PCG
	for _, s := range t.slots {
		source.Seed(seeds[s.scope], s.salt)
		at := created
		if s.scope == perVersion {
			at = updated
		}
		s.write(value[s.lo:s.hi], key, &source, at)
	}
	return string(value)
}

// characters returns a writer of random text that keeps the hyphens.
func characters(alphabet string) writer {
	return func(to []byte, _ string, random *rand.PCG, _ time.Time) {
		var bits uint64
		for i := range to {
			if i%8 == 0 {
				bits = random.Uint64()
			}
			if to[i] != '-' {
				to[i] = alphabet[int(bits&0xff)*len(alphabet)>>8]
			}
			bits >>= 8
		}
	}
}

var writeHex = characters("0123456789abcdef")

func writeAddress(to []byte, _ string, random *rand.PCG, _ time.Time) {
	for at := 0; at < len(to); at += 4 {
		strconv.AppendUint(to[at:at], 100+random.Uint64()%155, 10)
	}
}

func writeTextTime(to []byte, _ string, random *rand.PCG, at time.Time) {
	at.Add(time.Duration(random.Uint64()%8)*time.Second).UTC().AppendFormat(to[:0], time.RFC3339)
}

func writeSeconds(to []byte, _ string, random *rand.PCG, at time.Time) {
	binary.PutUvarint(to, uint64(at.Unix())+random.Uint64()%8)
}

// From 0.27 s on, the nanoseconds are a varint of five bytes.
func writeNanoseconds(to []byte, _ string, random *rand.PCG, _ time.Time) {
	binary.PutUvarint(to, (270_000+random.Uint64()%730_000)*1000)
}

func writeCiphertext(to []byte, _ string, random *rand.PCG, _ time.Time) {
	// The length is a multiple of AES's block size.
	for at := 0; at+8 <= len(to); at += 8 {
		binary.LittleEndian.PutUint64(to[at:], random.Uint64())
	}
}

func hashOf(text string) uint64 {
	hash := fnv.New64a()
	hash.Write([]byte(text))
	return hash.Sum64()
}

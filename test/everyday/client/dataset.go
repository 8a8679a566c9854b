// Keys and values that follow from their index, so that any client can verify any response.
package main

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
)

type dataset struct {
	Prefix           string
	Keys, ValueBytes int
}

// A key-value of a response, with a checksum in place of the value.
type entry struct {
	Key            []byte `json:"key"`
	Checksum       uint32 `json:"value"`
	CreateRevision int64  `json:"create_revision,string"`
	ModRevision    int64  `json:"mod_revision,string"`
	Version        int64  `json:"version,string"`
}

// Values are slices of these bytes, so that a server cannot compress them.
var noise = func() []byte {
	bytes := make([]byte, 8<<20)
	rand.NewChaCha8([32]byte{}).Read(bytes)
	return bytes
}()

func (d dataset) key(index int) string {
	return fmt.Sprintf("%s/%08d", d.Prefix, index)
}

func (d dataset) end() string {
	return d.key(d.Keys)
}

func (d dataset) value(index int) []byte {
	const primeStride = 1_000_003
	offset := index * primeStride % (len(noise) - d.ValueBytes)
	return noise[offset : offset+d.ValueBytes]
}

// verify requires exactly the dataset, in order. It records a digest, with which tests compare the revisions of lists.
func (d dataset) verify(entries []entry) error {
	if len(entries) != d.Keys {
		return fmt.Errorf("received %d keys instead of %d", len(entries), d.Keys)
	}
	digest := crc32.NewIEEE()
	for i, e := range entries {
		if string(e.Key) != d.key(i) {
			return fmt.Errorf("received the key %q instead of %q", e.Key, d.key(i))
		}
		if e.Checksum != crc32.ChecksumIEEE(d.value(i)) {
			return fmt.Errorf("received a wrong value for %q", e.Key)
		}
		fmt.Fprintln(digest, e.Checksum, e.CreateRevision, e.ModRevision, e.Version)
	}
	record(func(r *result) { r.Digests = append(r.Digests, digest.Sum32()) })
	return nil
}

package aged

import (
	"encoding/json"
	"slices"
	"sync"
	"testing"
)

// Truth is what clients of the running cluster have recorded about a copy. All clusters of a copy
// share it, so a test must not change it.
type Truth struct {
	// Nodes says how each node was copied: "stopped", "killed" or "running".
	Nodes map[int32]string
	// Consumed is what a read_committed consumer got from each broker while that led, by partition.
	Consumed map[int32]map[string]Consumed
	// Stuck are partitions with a replica that Kafka itself never got in sync again.
	Stuck []string

	// Partitions and Down, the brokers that had left while the others ran, are known for Elections.
	Partitions map[string]Assignment
	Down       []int32
}

// Assignment is the state of a partition in the controller.
type Assignment struct {
	Leader                 int32
	Replicas, ISR, MayLead []int32
}

// Consumed is what a consumer got from one replica.
type Consumed struct {
	Begin   int64
	Records []Sum
	// Error is set if the consumer failed.
	Error *json.RawMessage
}

// Sum is a record's offset, and the beginning of a hash of its content.
type Sum struct {
	Offset int64
	Hash   string
}

// UnmarshalJSON reads the pair [offset, hash].
func (s *Sum) UnmarshalJSON(data []byte) error {
	return json.Unmarshal(data, &[]any{&s.Offset, &s.Hash})
}

var truths sync.Map // by Copy: Truth

func (c Copy) truth(tb testing.TB) Truth {
	tb.Helper()
	if known, ok := truths.Load(c); ok {
		return known.(Truth)
	}
	t := c.parseTruth(tb)
	truths.Store(c, t)
	return t
}

func (c Copy) parseTruth(tb testing.TB) (t Truth) {
	tb.Helper()
	files := archive(tb, c.Life)
	read := func(name string, into any) {
		i := slices.IndexFunc(files, func(f file) bool { return f.name == name })
		if err := json.Unmarshal(files[i].content, into); err != nil {
			tb.Fatal(err)
		}
	}
	if c.Life == Elections {
		read(c.Name+"/truth.json", &t)
		return t
	}
	var life struct{ Copies map[string]Truth }
	read("truth.json", &life)
	t = life.Copies[c.Name]
	// A replica is only known to be stuck at the end of the life.
	for _, other := range life.Copies {
		t.Stuck = append(t.Stuck, other.Stuck...)
	}
	return t
}

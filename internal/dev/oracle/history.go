//go:build kafka || recipes

package oracle

import "path/filepath"

// History is a random life of one partition with three replicas, which Kafka's own log classes have written. Nothing
// has damaged its files.
type History struct {
	// Clean and Crashed are log dirs. Whenever a broker was shut down or killed, its replica became a topic in one of
	// them.
	Clean   string `json:"-"`
	Crashed string `json:"-"`
	// Trace has a line for each event.
	Trace []string `json:"trace"`
	// Events counts the events by kind, such as truncation, crash, compaction and DeleteRecords.
	Events map[string]int `json:"events"`
}

// History writes a history into dir. It needs Kafka 4.4.
func (c *Client) History(dir string, seed uint64) *History {
	c.tb.Helper()
	h := &History{Clean: filepath.Join(dir, "clean"), Crashed: filepath.Join(dir, "crashed")}
	c.must("history", map[string]any{"seed": seed, "outDir": dir}, nil, h)
	return h
}

// History writes a history into dir. It needs Kafka 2.8 or 3.9.
func (e *EarlierClient) History(dir string, seed uint64) *History {
	e.c.tb.Helper()
	return e.c.History(dir, seed)
}

// Stopped is what a log dir says about a partition of a stopped broker.
type Stopped struct {
	LogStart, RecoveryPoint int64
	Clean                   bool
}

// Restarted is what a broker makes of a partition of a history. The lists have offsets of records.
type Restarted struct {
	// Failure says why the partition doesn't load. No other field is set then.
	Failure   string `json:"failure"`
	Start     int64  `json:"start"`
	End       int64  `json:"end"`
	StableEnd int64  `json:"stableEnd"` // the last stable offset
	// Read are the records that a consumer gets before its first error. The other lists are parts of it.
	Read      []int64 `json:"read"`
	Committed []int64 `json:"committed"`
	// FoundByTime are those that a consumer gets if it seeks to their timestamps.
	FoundByTime []int64 `json:"foundByTime"`
	// Expired are those that retention deletes once all have expired, and Cleaned those that the cleaner gets through.
	Expired []int64 `json:"expired"`
	Cleaned []int64 `json:"cleaned"`
}

// Restart loads a copy of a partition of a history. It needs Kafka 4.4.
func (c *Client) Restart(dir string, s Stopped) *Restarted {
	c.tb.Helper()
	r := &Restarted{}
	c.must("restart", map[string]any{"dir": dir, "logStart": s.LogStart, "recoveryPoint": s.RecoveryPoint, "clean": s.Clean}, nil, r)
	return r
}

// Restart loads a copy of a partition of a history. It needs Kafka 3.9.
func (e *EarlierClient) Restart(dir string, s Stopped) *Restarted {
	e.c.tb.Helper()
	return e.c.Restart(dir, s)
}

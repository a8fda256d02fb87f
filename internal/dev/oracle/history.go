//go:build kafka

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

//go:build kafka || recipes

package oracle

import (
	"encoding/json"
	"maps"
	"sync"
	"testing"
	"time"
)

// Patience is how long tests wait for whatever takes seconds on an idle machine.
// Only a failure takes so long.
const Patience = 5 * time.Minute

// Wait returns when done returns true, or fails the test.
func Wait(tb testing.TB, what string, done func() bool) {
	tb.Helper()
	for deadline := time.Now().Add(Patience); !done(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			tb.Fatalf("not within %v: %s", Patience, what)
		}
	}
}

// Client sends requests to Kafka's classes on behalf of one test. Its methods fail
// that test if the request itself can't be answered; Kafka's errors about damage
// are part of the results. Clients of parallel tests share the JVM and take turns.
type Client struct {
	tb     testing.TB
	server *server
	// Timeout of each request. If one takes longer, its test fails and the JVM is
	// started again.
	Timeout time.Duration
}

var shared = sync.OnceValues(func() (*server, error) {
	h, err := build(KafkaVersion())
	return &server{harness: h}, err
})

// Open returns a client for the test. The first call in a test binary builds the
// harness if necessary; without Java or Maven the test fails.
func Open(tb testing.TB) *Client {
	tb.Helper()
	s, err := shared()
	if err != nil {
		tb.Fatal(err)
	}
	return &Client{tb: tb, server: s, Timeout: Patience}
}

// Version returns the version that Kafka reports.
func (c *Client) Version() string {
	c.tb.Helper()
	var v string
	c.must("version", nil, nil, &v)
	return v
}

// LogOpts are common to all requests that open a log. The zero value means Kafka's
// defaults.
type LogOpts struct {
	// Config holds topic configs by name.
	Config map[string]string `json:"config,omitempty"`
	// IndexInterval is index.interval.bytes; nil means the default of 4096.
	IndexInterval *int `json:"indexInterval,omitempty"`
	// MaxIndexSize is segment.index.bytes.
	MaxIndexSize int `json:"maxIndexSize,omitempty"`
	// NowMs is the current time by which producers expire; 0 means the real time.
	NowMs int64 `json:"nowMs,omitempty"`
	// ProducerIDExpirationMs is producer.id.expiration.ms.
	ProducerIDExpirationMs int64 `json:"producerIdExpirationMs,omitempty"`
	// OutDir must be missing or empty. If it is set, the resulting <topic>-<n>
	// folder is kept there.
	OutDir string `json:"outDir,omitempty"`
	// MaxEntries limits the index entries in an answer (200,000 if 0).
	MaxEntries int `json:"maxEntries,omitempty"`
}

// Bytes returns a pointer for LogOpts.IndexInterval.
//
//go:fix inline
func Bytes(n int) *int { return new(n) }

// Logged is a line that Kafka logged during a request: level, class, text.
type Logged struct {
	Log []string `json:"-"`
}

func (l *Logged) setLog(lines []string) { l.Log = lines }

// Ask sends any request with the fields of opts (nil, or a value that becomes a
// JSON object) and of fields, and decodes the answer into result. The error is an
// *Error if Kafka refused the request. Most tests should use the typed methods
// instead.
func (c *Client) Ask(cmd string, fields map[string]any, opts, result any) error {
	req := map[string]any{}
	if opts != nil {
		b, err := json.Marshal(opts)
		if err != nil {
			return err
		}
		if err := json.Unmarshal(b, &req); err != nil {
			return err
		}
	}
	maps.Copy(req, fields)
	req["cmd"] = cmd
	resp, err := c.server.ask(req, c.Timeout)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(resp.Result, result); err != nil {
		return err
	}
	if l, ok := result.(interface{ setLog([]string) }); ok {
		l.setLog(resp.Log)
	}
	return nil
}

func (c *Client) must(cmd string, fields map[string]any, opts, result any) {
	c.tb.Helper()
	if err := c.Ask(cmd, fields, opts, result); err != nil {
		c.tb.Fatalf("kafka %s %v: %v", cmd, fields, err)
	}
}

//go:build kafka || recipes

package oracle

import "testing"

// Live is a broker that runs until it is stopped, for tests that read files while
// they are being written.
type Live struct {
	// Address is the address for clients.
	Address string
	tb      testing.TB
	b       *broker
	others  bool // there are other brokers, which may stop: writers try again
}

// BrokerUp starts a single-node broker on the log dir root as BrokerCheck does. It
// returns when the broker leads the topics of opts and has stored their records.
// The broker is killed at the end of the test.
func (c *Client) BrokerUp(root string, opts BrokerOpts) *Live {
	c.tb.Helper()
	b, err := c.startBroker(root, opts)
	if err != nil {
		c.tb.Fatalf("kafka broker on %s: %v", root, err)
	}
	r := new(BrokerReport)
	if err := c.consume(r, opts, b); err != nil || !r.OK {
		c.tb.Fatalf("kafka broker on %s: %v %v", root, err, r.Failure)
	}
	return &Live{Address: b.address, tb: c.tb, b: b}
}

// Stop cleanly stops the broker and returns its exit status, which is 143 on
// success.
func (l *Live) Stop() int {
	l.tb.Helper()
	exit, err := l.b.stop()
	if err != nil {
		l.tb.Fatal(err)
	}
	return exit
}

// Kill ends the broker with SIGKILL.
func (l *Live) Kill() { l.b.kill() }

// Busy writes to a cluster as to a single broker.
func (cl *Cluster) Busy() (stop func()) {
	return (&Live{Address: cl.Address(), tb: cl.tb, b: cl.nodes[0], others: true}).Busy()
}

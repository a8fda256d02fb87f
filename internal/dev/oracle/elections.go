//go:build kafka || recipes

package oracle

// ElectionOpts are the settings of the one partition that a controller manages.
type ElectionOpts struct {
	Replicas int `json:"replicas"`
	MinISR   int `json:"minIsr"`
	// ELR turns eligible leader replicas on (KIP-966), and Unclean unclean.leader.election.enable.
	ELR     bool `json:"elr"`
	Unclean bool `json:"unclean"`
}

// Elections returns every state that Kafka's controller gives a partition, one a line. Package
// elections describes the format.
func (c *Client) Elections(opts ElectionOpts) (lines []string) {
	c.tb.Helper()
	c.must("elections", nil, opts, &lines)
	return lines
}

// Elections asks the controller of Kafka 3.9. Earlier ones aren't supported.
func (e *EarlierClient) Elections(opts ElectionOpts) []string {
	e.c.tb.Helper()
	return e.c.Elections(opts)
}

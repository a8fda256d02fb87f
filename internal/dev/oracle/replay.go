//go:build kafka || recipes

package oracle

// Replayed says how far a controller gets with some metadata records.
type Replayed struct {
	Records int    `json:"replayed"` // the number of records before the first that fails
	Failure string `json:"failure"`  // the exception at that record; "" if none fails
}

// Replay gives the values of metadata records to a new controller, as if they were its log.
func (c *Client) Replay(values [][]byte) (r Replayed) {
	c.tb.Helper()
	c.must("replay", map[string]any{"records": values}, nil, &r)
	return r
}

// Replay asks the controller of Kafka 3.9. Earlier ones aren't supported.
func (e *EarlierClient) Replay(values [][]byte) Replayed {
	e.c.tb.Helper()
	return e.c.Replay(values)
}

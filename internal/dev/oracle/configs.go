//go:build kafka || recipes

package oracle

// Config is a config that Kafka defines.
type Config struct {
	Resource  string `json:"resource"` // broker, dynamic-broker, topic, group or client-metrics
	Name      string `json:"name"`
	Sensitive bool   `json:"sensitive"`
}

// Configs returns all configs that the release defines.
func (c *Client) Configs() (all []Config) {
	c.tb.Helper()
	c.must("configs", map[string]any{}, nil, &all)
	return all
}

// Configs asks Kafka 3.9. Earlier releases aren't supported.
func (e *EarlierClient) Configs() []Config {
	e.c.tb.Helper()
	return e.c.Configs()
}

// HidesBrokerConfigs returns for each name whether a broker hides its value when it describes its configs.
func (c *Client) HidesBrokerConfigs(names []string) (hidden []bool) {
	c.tb.Helper()
	c.must("hides-configs", map[string]any{"names": names}, nil, &hidden)
	return hidden
}

package usage

import (
	"strings"
	"testing"
)

func TestAConfigurationIsOnlyAskedForIfARetentionIsUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		result Result
		want   string
	}{
		"no configuration":               {Result{}, "add --config"},
		"another broker's configuration": {Result{Configured: true, ForeignConfig: true}, "this broker's own server.properties"},
	} {
		share := []Share{{Reason: RetentionUnknown, Bytes: 100}}
		c.result.Report = &Report{Topics: []*Topic{{Why: share}}}
		if got := c.result.MissingSettings(); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q", name, got)
		}
		share[0].Reason = Retention
		if got := c.result.MissingSettings(); got != "" {
			t.Errorf("%s, with a known retention: got %q", name, got)
		}
	}
}

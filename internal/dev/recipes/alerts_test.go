//go:build recipes

package recipes

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// scraped has the values of each series, one for each hour.
type scraped map[string][]string

// scrape reads the metrics every hour, also during a run. Prometheus's clock in a test begins at 0, so times are relative to the first scrape.
func (m *timer) scrape(days int) scraped {
	series := scraped{}
	start := time.Now()
	for range 24*days + 1 {
		metrics, err := os.ReadFile(m.metricsFile)
		for _, sample := range samples.FindAllStringSubmatch(string(metrics), -1) {
			name := sample[1]
			value, parseErr := strconv.ParseInt(sample[2], 10, 64)
			err = errors.Join(err, parseErr)
			if strings.HasSuffix(name, "_timestamp_seconds") {
				value -= start.Unix()
			}
			series[name] = append(series[name], strconv.FormatInt(value, 10))
		}
		if err != nil {
			m.t.Error(err)
		}
		time.Sleep(time.Hour)
	}
	return series
}

var samples = regexp.MustCompile(`(?m)^(kafsck\S+) (\S+)$`)

// requireAlerts checks which of the shipped alerts have fired at any time in those scrapes.
func requireAlerts(t *testing.T, series scraped, days int, want ...string) {
	t.Helper()
	var test strings.Builder
	fmt.Fprintf(&test, "rule_files: [%q]\nevaluation_interval: 1h\ntests:\n- interval: 1h\n  input_series:\n", recipe("alerts.yaml"))
	for _, name := range slices.Sorted(maps.Keys(series)) {
		fmt.Fprintf(&test, "  - {series: '%s', values: '%s'}\n", name, strings.Join(series[name], " "))
	}
	fmt.Fprintf(&test, `  promql_expr_test:
  - expr: max by (alertname) (max_over_time(ALERTS{alertstate="firing"}[%[1]dd]))
    eval_time: %[1]dd
    exp_samples:
`, days)
	for _, alert := range want {
		fmt.Fprintf(&test, "    - {labels: '{alertname=%q}', value: 1}\n", alert)
	}
	dir := t.TempDir()
	write(t, filepath.Join(dir, "test.yaml"), []byte(test.String()))
	run(t, dir, "promtool", "test", "rules", "test.yaml")
}

// The shipped alerts get the metrics that the timer's command writes on a simulated broker.
func TestAlertsOfTheTimer(t *testing.T) {
	requirePromtool(t)
	damage := func(m *timer) {
		closed := m.closedSegments(m.runs[0].began, time.Now())
		flipBit(m.t, closed[0].stem+".log")
	}
	for _, c := range []struct {
		name            string
		retention       time.Duration
		settings, flags []string
		onSecondDay     func(*timer)
		days            int
		want            []string
	}{
		{name: "healthy, 3 days", retention: 3 * day, days: simulatedDays},
		{name: "healthy, 7 days", retention: 7 * day, days: simulatedDays},
		{name: "healthy, 90 days", retention: 90 * day, days: simulatedDays},
		{name: "a long period", retention: 90 * day, settings: []string{"EVERY=120d"}, days: simulatedDays},
		{name: "a flipped bit", retention: 7 * day, onSecondDay: damage, days: 2, want: []string{"KafsckErrorOpen"}},
		{name: "too few bytes", retention: 7 * day, flags: []string{"--bytes", "70kB"}, days: 6, want: []string{"KafsckCannotKeepUp"}},
		{name: "too low a rate", retention: 7 * day, settings: []string{"RATE_LIMIT=1B/s"}, days: 6, want: []string{"KafsckCannotKeepUp"}},
		{name: "too few bytes, 90 days", retention: 90 * day, flags: []string{"--bytes", "70kB"}, days: 6, want: []string{"KafsckCannotKeepUp"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var series scraped
			synctest.Test(t, func(t *testing.T) {
				m := newTimer(t, c.retention, c.settings...)
				m.args = append(m.args, c.flags...)
				m.run(nil)
				end := time.Now().Add(time.Duration(c.days) * day)
				var prometheus sync.WaitGroup
				prometheus.Go(func() { series = m.scrape(c.days) })
				m.run(func() {
					if c.onSecondDay != nil {
						c.onSecondDay(m)
					}
				})
				for time.Now().Before(end) {
					m.run(nil)
				}
				prometheus.Wait()
			})
			requireAlerts(t, series, c.days, c.want...)
		})
	}
}

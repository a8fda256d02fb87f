package facts

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

func TestWhatARetentionForecastAssumes(t *testing.T) {
	expect := rule(t, func(s *scene) RetentionGuess { return s.report.RetentionGuess() })
	expect("no settings", DefaultRetention)
	expect("the broker's setting", NoOtherRetention, withConfig("log.retention.ms=1000"))
	expect("the broker sets none", NoOtherRetention, withConfig("process.roles=broker\nnode.id=0"))
	expect("nothing expires", "", withConfig("log.retention.ms=-1"))
	expect("only one broker's setting is known", DefaultRetention, peer(1, withConfig("log.retention.ms=1000")))
}

func TestOnlyAnUnknownLimitIsNamedAsAGuess(t *testing.T) {
	for _, source := range []store.Source{store.FromTopic, store.FromConfig, store.FromDefault} {
		for _, known := range []bool{false, true} {
			limit := store.Setting[int64]{Source: source, Known: known}
			other := store.Setting[int64]{Value: -1, Source: source, Known: !known}
			byTime := store.TopicConfig{RetentionMs: limit, RetentionBytes: other}
			bySize := store.TopicConfig{RetentionMs: other, RetentionBytes: limit}
			for _, config := range []store.TopicConfig{byTime, bySize} {
				guess := retentionGuess(config)
				statesFact := strings.HasPrefix(guess.Expired("t-0"), "all records in t-0 have expired")
				if statesFact != known || (guess.Qualify("lost") == "lost") != known {
					t.Errorf("%+v: %q, and %q", config, guess.Expired("t-0"), guess.Qualify("lost"))
				}
			}
		}
	}
}

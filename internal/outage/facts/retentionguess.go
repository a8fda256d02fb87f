package facts

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// Retention is also predicted from settings that are only assumed. Every sentence about the result must say so.

// RetentionGuess says what a prediction assumes about the retention settings. It is "" if they are known.
type RetentionGuess string

// The guesses.
const (
	// DefaultRetention means that the broker's settings are unknown, and Kafka's defaults take their place.
	DefaultRetention RetentionGuess = "default"
	// NoOtherRetention means that a setting was seen, but the topic may override it, for example in ZooKeeper.
	NoOtherRetention RetentionGuess = "no-override"
	// DescribedRetention means that the --leaders file has the topic's settings, but it may show another broker's defaults.
	DescribedRetention RetentionGuess = "leaders"
)

// conditions has the clauses with which a sentence names a guess.
var conditions = map[RetentionGuess]string{
	DefaultRetention:   "if the retention is Kafka's default of 7 days (check with --config)",
	NoOtherRetention:   "unless a topic setting overrides the retention",
	DescribedRetention: "unless this broker has another retention than the --leaders file suggests",
}

// Expired says that all records of some partitions have expired, and begins with the guess.
func (g RetentionGuess) Expired(partitions string) string {
	expired := "all records in " + partitions + " have expired"
	if g == "" {
		return expired
	}
	return conditions[g] + ", " + expired
}

// Qualify appends the guess to a prediction.
func (g RetentionGuess) Qualify(prediction string) string {
	if g == "" {
		return prediction
	}
	return prediction + ", " + conditions[g]
}

// decidingLimit returns the setting by which retention would delete the newest records.
func decidingLimit(c store.TopicConfig) store.Setting[int64] {
	if c.RetentionBytes.Value == 0 {
		return c.RetentionBytes
	}
	return c.RetentionMs
}

func retentionGuess(c store.TopicConfig) RetentionGuess {
	switch limit := decidingLimit(c); {
	case limit.Known:
		return ""
	case limit.Source == store.FromDefault && !c.BrokerKnown:
		return DefaultRetention
	case c.Described != nil:
		return DescribedRetention
	}
	return NoOtherRetention
}

// RetentionGuess returns the boldest guess on which the expiry of any replica relies.
func (s *Report) RetentionGuess() (guess RetentionGuess) {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.Expires != nil && guess != DefaultRetention {
				guess = cmp.Or(r.RetentionGuess, guess)
			}
		}
	}
	return guess
}

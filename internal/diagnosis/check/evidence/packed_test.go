package evidence

import (
	"testing"
	"time"
)

func TestWhichSegmentsRetentionMayHaveTakenDuringACopy(t *testing.T) {
	const day = 24 * time.Hour
	assumed := Retention{Deletes: true, Ms: (7 * day).Milliseconds(), Bytes: -1}
	oneDay := Retention{Deletes: true, Ms: day.Milliseconds(), MsKnown: true, Bytes: -1}
	forever := Retention{Deletes: true, Ms: -1, MsKnown: true, Bytes: -1}
	bySize := Retention{Deletes: true, Ms: -1, MsKnown: true, Bytes: 1000}
	young := new(time.Hour)
	for name, c := range map[string]struct {
		segment vanishedSegment
		want    bool
	}{
		"its age is reached":                     {vanishedSegment{retention: oneDay, closed: true, age: new(day)}, true},
		"it is five minutes short of its age":    {vanishedSegment{retention: oneDay, closed: true, age: new(day - 5*time.Minute)}, false},
		"the whole log has expired":              {vanishedSegment{retention: oneDay, age: new(9 * day)}, true},
		"its age is unknown":                     {vanishedSegment{retention: oneDay, closed: true}, true},
		"it is younger than the known limit":     {vanishedSegment{retention: oneDay, closed: true, age: young, shortened: true}, false},
		"the topic keeps everything":             {vanishedSegment{retention: forever, topicKnown: true, closed: true, oldest: true}, false},
		"a client keeps deleting records":        {vanishedSegment{retention: forever, topicKnown: true, closed: true, shortened: true}, true},
		"the log starts after it":                {vanishedSegment{retention: oneDay, closed: true, age: young, belowLogStart: true}, true},
		"the log is too large":                   {vanishedSegment{retention: bySize, closed: true, logBytes: 1000}, true},
		"the log has never been too large":       {vanishedSegment{retention: bySize, closed: true, logBytes: 100}, false},
		"the size doesn't take the active one":   {vanishedSegment{retention: bySize, logBytes: 1000, shortened: true}, false},
		"unless the limit is 0 bytes":            {vanishedSegment{retention: Retention{Deletes: true, Ms: -1, MsKnown: true}}, true},
		"the assumed limit is just reached":      {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: new(7 * day)}, true},
		"the assumed limit passed long ago":      {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: new(9 * day)}, false},
		"the assumed limit passed an hour ago":   {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: new(7*day + 55*time.Minute)}, false},
		"neither its age nor the limit is known": {vanishedSegment{retention: assumed, topicKnown: true, closed: true}, false},
		"the broker's limit may be shorter":      {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: young, shortened: true}, true},
		"the broker has never deleted anything":  {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: young, oldest: true}, false},
		"no setting is known":                    {vanishedSegment{retention: assumed, closed: true, age: young, oldest: true}, true},
		"the topic is tiered":                    {vanishedSegment{retention: Retention{Tiered: true}, closed: true}, true},
		"tiering doesn't take the active one":    {vanishedSegment{retention: Retention{Tiered: true}}, false},
		"the policy doesn't delete":              {vanishedSegment{closed: true, shortened: true}, false},
		"the limit is 0 ms":                      {vanishedSegment{retention: Retention{Deletes: true, MsKnown: true, Bytes: -1}}, true},
		"an unseen size may be at work":          {vanishedSegment{retention: Retention{Deletes: true, Ms: day.Milliseconds(), MsKnown: true, Bytes: 1000}, closed: true, age: young, shortened: true}, true},
	} {
		if got := c.segment.mayHaveExpired(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestWhichSegmentsRetentionHasCertainlyTaken(t *testing.T) {
	bySize := Retention{Deletes: true, Ms: -1, Bytes: 1000, BytesKnown: true}
	for name, c := range map[string]struct {
		segment vanishedSegment
		want    bool
	}{
		"the log is too large":      {vanishedSegment{retention: bySize, oldest: true, logBytes: 1000}, true},
		"it is smaller":             {vanishedSegment{retention: bySize, oldest: true, logBytes: 999}, false},
		"an older log is left":      {vanishedSegment{retention: bySize, logBytes: 1000}, false},
		"the size is unlimited":     {vanishedSegment{retention: Retention{Deletes: true, Bytes: -1, BytesKnown: true}, oldest: true}, false},
		"the limit is only assumed": {vanishedSegment{retention: Retention{Deletes: true}, oldest: true, age: new(time.Minute)}, false},
		"the policy doesn't delete": {vanishedSegment{retention: Retention{BytesKnown: true}, oldest: true}, false},
		"the topic is tiered":       {vanishedSegment{retention: Retention{Tiered: true}, oldest: true}, true},
	} {
		if got := c.segment.hasExpired(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

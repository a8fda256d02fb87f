package evidence

import (
	"testing"
	"time"
)

// An archive of a running broker may lack a segment because retention deleted it during the copy, and want is whether that is possible.
// closed means that a later segment has its log, oldest that no earlier one has, and shortened that the broker has deleted records of
// this log before. With topicKnown, only the broker's defaults are unknown.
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
		// The time limit is known.
		"the segment has reached the limit":                           {vanishedSegment{retention: oneDay, closed: true, age: new(day)}, true},
		"the segment is five minutes short of the limit":              {vanishedSegment{retention: oneDay, closed: true, age: new(day - 5*time.Minute)}, false},
		"even the active segment goes once the whole log has expired": {vanishedSegment{retention: oneDay, age: new(9 * day)}, true},
		"the segment's age is unknown":                                {vanishedSegment{retention: oneDay, closed: true}, true},
		"the segment is younger than the limit":                       {vanishedSegment{retention: oneDay, closed: true, age: young, shortened: true}, false},
		"the topic keeps everything":                                  {vanishedSegment{retention: forever, topicKnown: true, closed: true, oldest: true}, false},
		"a client keeps deleting records":                             {vanishedSegment{retention: forever, topicKnown: true, closed: true, shortened: true}, true},
		"the log starts after the segment":                            {vanishedSegment{retention: oneDay, closed: true, age: young, belowLogStart: true}, true},

		// The topic has a size limit.
		"the log is too large":                            {vanishedSegment{retention: bySize, closed: true, logBytes: 1000}, true},
		"the log has never been too large":                {vanishedSegment{retention: bySize, closed: true, logBytes: 100}, false},
		"a size limit doesn't take the active segment":    {vanishedSegment{retention: bySize, logBytes: 1000, shortened: true}, false},
		"a limit of 0 bytes takes the active segment too": {vanishedSegment{retention: Retention{Deletes: true, Ms: -1, MsKnown: true}}, true},

		// The time limit is only assumed. It must be wrong if the broker would have deleted the segment long before the copy.
		"the assumed limit is just reached":                            {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: new(7 * day)}, true},
		"the assumed limit passed long ago":                            {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: new(9 * day)}, false},
		"the assumed limit passed an hour ago":                         {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: new(7*day + 55*time.Minute)}, false},
		"neither the age nor the limit is known":                       {vanishedSegment{retention: assumed, topicKnown: true, closed: true}, false},
		"earlier deletions suggest that the broker's limit is shorter": {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: young, shortened: true}, true},
		"the broker has never deleted anything":                        {vanishedSegment{retention: assumed, topicKnown: true, closed: true, age: young, oldest: true}, false},
		"no setting is known":                                          {vanishedSegment{retention: assumed, closed: true, age: young, oldest: true}, true},

		// Other settings.
		"the topic is tiered":                     {vanishedSegment{retention: Retention{Tiered: true}, closed: true}, true},
		"tiering doesn't take the active segment": {vanishedSegment{retention: Retention{Tiered: true}}, false},
		"the policy doesn't delete":               {vanishedSegment{closed: true, shortened: true}, false},
		"the limit is 0 ms":                       {vanishedSegment{retention: Retention{Deletes: true, MsKnown: true, Bytes: -1}}, true},
		"earlier deletions suggest a smaller size limit than the assumed one": {vanishedSegment{retention: Retention{Deletes: true, Ms: day.Milliseconds(), MsKnown: true, Bytes: 1000}, closed: true, age: young, shortened: true}, true},
	} {
		if got := c.segment.mayHaveExpired(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

// An archive of a running broker lacks a segment. Retention has certainly deleted it (true) if it was the oldest one, and the topic is
// tiered or a known limit was reached. A limit without BytesKnown or MsKnown is only assumed.
func TestWhichSegmentsRetentionHasCertainlyTaken(t *testing.T) {
	bySize := Retention{Deletes: true, Ms: -1, Bytes: 1000, BytesKnown: true}
	for name, c := range map[string]struct {
		segment vanishedSegment
		want    bool
	}{
		"the log has reached the size limit":       {vanishedSegment{retention: bySize, oldest: true, logBytes: 1000}, true},
		"the log is one byte below the size limit": {vanishedSegment{retention: bySize, oldest: true, logBytes: 999}, false},
		"an older log is left":                     {vanishedSegment{retention: bySize, logBytes: 1000}, false},
		"the size is unlimited":                    {vanishedSegment{retention: Retention{Deletes: true, Bytes: -1, BytesKnown: true}, oldest: true}, false},
		"the limit is only assumed":                {vanishedSegment{retention: Retention{Deletes: true}, oldest: true, age: new(time.Minute)}, false},
		"the policy doesn't delete":                {vanishedSegment{retention: Retention{BytesKnown: true}, oldest: true}, false},
		"the topic is tiered":                      {vanishedSegment{retention: Retention{Tiered: true}, oldest: true}, true},
	} {
		if got := c.segment.hasExpired(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

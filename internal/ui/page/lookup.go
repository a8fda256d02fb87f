package page

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/segments/lookup"
)

// This file describes what a broker does in a lookup, so that the HTML page and the terminal use the same words.

// BrokerAnswer completes a sentence that begins with "a broker". It returns "" if the broker gives the log's answer, and
// nothing that the lookup has met casts doubt on that.
func BrokerAnswer(r *lookup.Result) string {
	switch b := r.Broker; {
	case b == nil && r.MetWrongEntry():
		return "may fail or give another answer, because an index entry is wrong"
	case b == nil && r.Damage() == lookup.DamageOnTheWay:
		return "may fail or give another answer, because the search passes damage in the log"
	case b == nil && r.Unverified && r.Damage() == lookup.NoDamage:
		return "may give another answer, because startup can truncate the log at the damage"
	case b == nil:
		return ""
	case b.Differs:
		return differentAnswer(r) + causeOfDifference(r)
	case r.Target.ByTime && r.Damage() == lookup.DamageInFound:
		return "returns that offset, because its search doesn't check the batch. A consumer that fetches it can get stuck"
	case r.Damage().AffectsResult(), r.Lost: // the answer is the same, but that is no reassurance
		return ""
	case b.Rebuilds: // that is a recovery, which also verifies the batches that the lookup has skipped
		return "rebuilds the index at startup, and then gives the same answer, unless it finds damage earlier in the log"
	case b.MetWrongEntry() && r.HasOnlyHarmlessErrors():
		return "gives the same answer, although it uses a wrong index entry. That index misleads no other lookup either"
	case b.MetWrongEntry():
		return "gives the same answer, although it uses a wrong index entry. Other lookups may go wrong"
	case r.HasError():
		return "gives the same answer, because the damage doesn't affect this lookup"
	}
	return ""
}

// differentAnswer says what a broker returns, and what that means for its client.
func differentAnswer(r *lookup.Result) string {
	b := r.Broker
	switch {
	case b.Outcome == lookup.Fails:
		return failedAnswer(r)
	case b.Outcome == lookup.Finds && b.Skipped > 0:
		return fmt.Sprintf("returns offset %d instead, so a consumer skips %s", b.Offset, text.Count(b.Skipped, "record"))
	case b.Outcome == lookup.Finds:
		return fmt.Sprintf("returns offset %d instead", b.Offset)
	case r.Target.ByTime:
		return "finds nothing and returns no offset, as if all records were older"
	case b.Continues:
		return "finds nothing in this segment, so a consumer skips to the next one"
	}
	return "finds nothing, so a consumer waits and doesn't get the record"
}

func failedAnswer(r *lookup.Result) string {
	b := r.Broker
	fails := "fails"
	if e := b.Exception; e != nil {
		fails += " with " + e.Class[strings.LastIndex(e.Class, ".")+1:]
	}
	switch {
	case b.FailsAt != "":
		return fails + " at startup, when it reads " + text.Quote(filepath.Base(b.FailsAt))
	case b.Failure == lookup.DoesNotLoad:
		return fails + " at startup, when it looks for the log end with the newest .index"
	case b.Failure == lookup.OutOfRange:
		return "refuses the offset as out of range, so a consumer applies its auto.offset.reset"
	case r.Target.ByTime:
		return fails + ", so the client gets an error instead of an offset"
	case r.BrokerSendsDamagedBatch():
		return "sends the damaged batch unchecked, so a consumer fails there"
	case b.Failure == lookup.InvalidBatch:
		return "returns bytes that aren't a valid batch, so a consumer fails at this offset"
	}
	return fails + ", so a consumer is stuck at this offset"
}

// causeOfDifference returns a further sentence if the cause isn't the entry at which the broker's search ends.
func causeOfDifference(r *lookup.Result) string {
	if m := r.Misled; m != nil {
		mistake := "search that segment for a time that isn't there"
		if m.Skips {
			mistake = "skip the segment as too old"
		}
		return fmt.Sprintf(". The fault of %s makes the broker %s", text.Quote(filepath.Base(m.File)), mistake)
	}
	if end := r.Broker.WrongLogEnd; end != nil {
		return fmt.Sprintf(". At startup, the newest .index makes the broker take %d for the log end offset", *end)
	}
	return ""
}

// DamagedTarget says that the target of a lookup is in a damaged part of the log, or returns "".
func DamagedTarget(r *lookup.Result) string {
	switch {
	case !r.Damage().AffectsResult():
		return ""
	case r.Target.ByTime, r.Found == nil: // nothing proves that the target was ever written
		return "the answer may be in a damaged part of the log"
	}
	return fmt.Sprintf("offset %d is in a damaged part of the log, where consumers can get stuck or miss records", r.Target.Offset)
}

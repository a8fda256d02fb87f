package page

import (
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/lookup"
	"github.com/kafsck/kafsck/internal/text"
)

// This file has the warnings about a lookup of an offset or a timestamp, so that the HTML page and the terminal
// output use the same words.

// BrokerWarning says why a broker's answer may differ from the result of a lookup, or returns "".
func BrokerWarning(r *lookup.Result) string {
	switch {
	case r.Misled != nil: // a wrong .timeindex (File) makes a broker choose the wrong segment
		effect := "searches that segment for a timestamp that isn't there, and misses this record"
		if r.Misled.Skips {
			effect = "reads too low a timestamp from the end of that file, and skips the segment"
		}
		return fmt.Sprintf("a broker gives a different answer. Until %s is rebuilt, the broker %s", text.Quote(filepath.Base(r.Misled.File)), effect)
	case r.MetWrongEntry():
		return "kafsck ignored a wrong index entry, so this result comes from the log itself. Until the index is rebuilt, a broker uses that entry, and may fail or give another answer"
	case r.Damage() == lookup.DamageOnTheWay:
		return "the search passes damage in the log, so a broker may fail instead of giving this answer"
	}
	return ""
}

// DamagedTarget says that the target of a lookup is in a damaged part of the log, or returns "".
func DamagedTarget(r *lookup.Result) string {
	switch {
	case !r.Damage().AffectsResult():
		return ""
	case r.Target.ByTime, r.Found == nil: // nothing proves that the target was ever written
		return "the answer may be in a damaged part of the log, where a broker's search can fail"
	}
	return fmt.Sprintf("offset %d is in a damaged part of the log, where consumers can get stuck or miss records", r.Target.Offset)
}

// Package foreign recognises numbers that can't be what their field says. A crash or a file system repair can leave pieces of
// records in any file, and a field that they have overwritten gives them away. So output that is meant for sharing, a support
// bundle or a redacted dump, leaves such numbers out.
//
// The limits are chosen so that text, read as a number, exceeds them.
package foreign

import (
	"regexp"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/text/spelled"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// smallestTextAsInt32 is a lower bound for four bytes of text that are read as a number. It is 0x20000000, because
// printable characters begin at 0x20.
const smallestTextAsInt32 = 1 << 29

// plausible reports whether n is plausible as an offset, time or id. Eight bytes of text are above 2^56 or negative.
func plausible(n int64) bool { return n > -1<<31 && n < 1<<56 }

// plausible32 is like plausible, for a field of four bytes, such as a leader epoch or a record count.
func plausible32(n int32) bool { return n >= -1 && n < smallestTextAsInt32 }

// plausibleInIndex reports whether n is small enough to be a real timestamp, offset or producer id.
func plausibleInIndex(n int64) bool { return n >= -1 && n < 1<<48 }

// InHeader reports whether fields of a batch's header may hold foreign data. The checksum doesn't cover the base offset
// and the leader epoch, so those are always tested. The other fields are only tested if the checksum is wrong.
func InHeader(b *recordbatch.Batch) bool {
	if !plausible(b.Offset) || !plausible32(b.PartitionLeaderEpoch) {
		return true
	}
	if b.Valid() {
		return false
	}
	return !plausible(b.BaseTimestamp) || !plausible(b.MaxTimestamp) || !plausible(b.ProducerID) ||
		!plausible32(b.LastOffsetDelta) || !plausible32(b.Count) || !plausible32(b.BaseSequence)
}

var wellFormedClusterID = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// CleanClusterID returns nil for a cluster id that isn't well formed. Kafka parses the id as free text.
func CleanClusterID(id *string) *string {
	if id == nil || !wellFormedClusterID.MatchString(*id) {
		return nil
	}
	return id
}

// CleanNumber returns n if it is plausible, or −1 for "unknown".
func CleanNumber(n int64) int64 {
	if plausible(n) {
		return n
	}
	return -1
}

var bigNumber = regexp.MustCompile(`-?[0-9]{10,}`)

// CleanText returns a message without its implausible numbers.
func CleanText(message string) string {
	return bigNumber.ReplaceAllStringFunc(message, func(digits string) string {
		if n, err := strconv.ParseInt(digits, 10, 64); err != nil || !plausible(n) {
			return spelled.LeftOut
		}
		return digits
	})
}

// CleanFinding returns a finding without its implausible numbers.
func CleanFinding(f finding.Finding) finding.Finding {
	d := &f.Detail
	f.Offset, f.LastOffset = CleanNumber(f.Offset), CleanNumber(f.LastOffset)
	for _, text := range []*string{&f.Message, &f.Broker, &d.FirstMessage, &d.AtStartup} {
		*text = CleanText(*text)
	}
	for _, n := range []**int64{&d.EntryOffset, &d.EntryTimestamp, &d.ProducerID, &d.LogStart, &d.ContinueOffset, &d.ResumeOffset} {
		if *n != nil && !plausible(**n) {
			*n = nil
		}
	}
	evidence := d.Evidence
	d.Evidence = nil
	for _, c := range evidence {
		d.Evidence = append(d.Evidence, finding.Claim{File: c.File, Says: CleanText(c.Says), LastOffset: CleanNumber(c.LastOffset)})
	}
	return f
}

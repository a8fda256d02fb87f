package serverlog

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"sync"
)

// pattern is a message of a reason, ready to be looked for.
type pattern struct {
	reason    *Reason
	exception string
	parts     [][]byte
	length    int  // of its text; 0 if it is only the name of an exception
	info      bool // it counts at any level, whatever its reason is
	rank      int  // its index in patterns()
}

// patterns returns the messages of all reasons, sorted by their number of parts and then by length, largest first.
var patterns = sync.OnceValue(func() (all []pattern) {
	for _, r := range allReasons() {
		for _, m := range r.recognisedBy {
			text, info := strings.CutPrefix(cmp.Or(m.Text, m.Exception), "INFO ")
			all = append(all, pattern{reason: r, exception: m.Exception, parts: bytes.Split([]byte(text), []byte(" … ")), length: len(m.Text), info: info})
		}
	}
	slices.SortStableFunc(all, func(a, b pattern) int {
		return cmp.Or(len(b.parts)-len(a.parts), b.length-a.length)
	})
	for i := range all {
		all[i].rank = i
	}
	return all
})

var everyPattern = sync.OnceValue(func() *patternIndex { return indexPatterns(patterns()) })

// infoPatterns returns the patterns for entries of the level INFO, which are most of a log. Kafka logs some harm only at
// that level, such as the deletion of segments that it takes to be decades old.
var infoPatterns = sync.OnceValue(func() *patternIndex {
	return indexPatternsIf(func(p pattern) bool { return p.info || p.reason.showsFaultOfLogDirs() })
})

// debugPatterns returns the patterns for the levels below INFO, whose entries name errors that have done no harm.
var debugPatterns = sync.OnceValue(func() *patternIndex {
	return indexPatternsIf(func(p pattern) bool { return p.info })
})

func indexPatternsIf(wanted func(pattern) bool) *patternIndex {
	return indexPatterns(slices.DeleteFunc(slices.Clone(patterns()), func(p pattern) bool { return !wanted(p) }))
}

// harmlessInformation has parts of the INFO messages that a healthy broker logs, although they match the pattern of a fault.
var harmlessInformation = []string{
	"Since this is the first record to be appended",   // to a new follower's log
	"should only happen when voter set membership",    // changes, as it does when a controller is added
	"have an overlapping majority with the new voter", // the next snapshot has skipped some changes of the voters
}

// patternsFor returns the patterns that count for an entry of a whole log.
func patternsFor(e *entry) *patternIndex {
	switch e.level {
	case levelDebug:
		return debugPatterns()
	case levelInfo:
		return infoPatterns()
	default:
		return everyPattern()
	}
}

// match returns the reason for an entry, or nil, and the line that shows it. If several lines match, the later one
// wins, unless the earlier reason outweighs it by being more specific. But a later exception whose reason names a
// cause always wins, because Java prints the root of a chain of exceptions last.
//
// With anyLevel, which is for pasted text, an entry of the level INFO or WARN is matched like an error.
func match(e *entry, anyLevel bool) (found *Reason, shown []byte) {
	among := everyPattern()
	if !anyLevel {
		among = patternsFor(e)
	}
	for line := range bytes.Lines(e.text) {
		// A stack frame is only matched if it is the whole entry.
		if hasOtherLines := len(line) < len(e.text); hasOtherLines && isOnlyFrame(line) {
			continue
		}
		r := matchLine(among, e, line)
		if r == nil {
			continue
		}
		isInnerCause := r.saysWhy() && isCauseLine(line)
		if isInnerCause || !found.outweighs(r) { // a nil reason outweighs nothing
			found, shown = r, line
		}
	}
	// An error about a segment has its own cause, even if it also shows the segment's timestamp.
	mayBeAboutTime := e.level != levelError
	if found != nil {
		mayBeAboutTime = found.Kind == Routine || found.recheckInContext == recordTime
	}
	if mayBeAboutTime {
		if reason, line := timeUnitReason(e); reason != nil {
			return reason, line
		}
	}
	// A producer's counter is only to blame if the broker has refused the batch, and not if it fails on its own log.
	if found == nil || !found.showsFaultOfLogDirs() {
		if reason, line := wrappedReason(e); reason != nil {
			return reason, line
		}
	}
	if found == nil {
		return nil, nil
	}
	if e.level == levelInfo && !anyLevel && hasAny(e.text, harmlessInformation...) {
		return nil, nil
	}
	// For a warning, it isn't worth reporting only which part of Kafka failed.
	if mereWarning := e.level == levelWarning && !anyLevel; found.namesOnlyComponent && mereWarning {
		return nil, nil
	}
	// The rest of the entry may show that the message means something else here.
	return inContext(found, e, shown), shown
}

// matchLine returns the reason of the best pattern whose first part is in line, and whose other parts are anywhere in
// the entry. It returns nil if there is no such pattern.
func matchLine(among *patternIndex, e *entry, line []byte) *Reason {
	absent := func(part []byte) bool { return !bytes.Contains(e.text, part) }
	var best *pattern
	for p := range among.startingIn(line) {
		if p.precedes(best) && !slices.ContainsFunc(p.parts[1:], absent) {
			best = p
		}
	}
	if best == nil {
		return nil
	}
	return best.reason
}

// precedes reports whether p wins if other matches the same line. The more specific reason, which has the higher
// weight, wins. With equal weights, the pattern with the lower rank does.
func (p *pattern) precedes(other *pattern) bool {
	if other == nil {
		return true
	}
	return cmp.Or(other.reason.weight()-p.reason.weight(), p.rank-other.rank) < 0
}

// Candidates returns the reasons for an exception of which only the name is known, each wrapped in a Cause with
// its general explanation. The name may be in any case, with its package, or without "Exception".
func Candidates(name string) (causes []*Cause) {
	name = strings.Trim(name, " \t\r\n:.")
	if name == "" || strings.Contains(name, " ") {
		return nil
	}
	name = strings.ReplaceAll(name[strings.LastIndexAny(name, ".$")+1:], "_", "")
	for _, p := range patterns() {
		named := strings.EqualFold(p.exception, name) || strings.EqualFold(p.exception, name+"Exception")
		listed := slices.ContainsFunc(causes, func(c *Cause) bool { return c.Reason == p.reason })
		if p.exception != "" && named && !listed {
			causes = append(causes, &Cause{Reason: p.reason, Why: p.reason.whyWith("")})
		}
	}
	slices.SortStableFunc(causes, func(a, b *Cause) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Code, b.Code)) })
	return causes
}

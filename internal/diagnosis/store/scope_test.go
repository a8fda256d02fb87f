package store

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

var (
	checking = Scope{Logs: true, Indexes: IndexesChecked}
	listing  = Scope{Indexes: IndexesListed}
	verifies = Scope{Logs: true, Indexes: IndexesVerified}
	ends     = Scope{Logs: true, Indexes: IndexEndsVerified}
	onlyLogs = Scope{Logs: true}
	selects  = Scope{Logs: true, Indexes: IndexesChecked, Selects: true}
)

func TestLogReading(t *testing.T) {
	for _, c := range []struct {
		name  string
		scope Scope
		log   logFacts
		want  Reading
	}{
		{"opened", checking, logFacts{state: opened}, Whole},
		{"damaged", checking, logFacts{state: damaged}, Whole},
		{"opened for its headers", Scope{Logs: true, LogDepth: HeadersOnly}, logFacts{state: opened}, HeadersOnly},
		{"forgotten", checking, logFacts{}, NotRead},
		{"unreadable", checking, logFacts{state: unreadable}, Unreadable},
		{"passed over by a selection", selects, logFacts{}, NotNeeded},
		{"deleted by a broker", checking, logFacts{expendable: true}, NotNeeded},
		{"a command for indexes", listing, logFacts{}, NotNeeded},
		{"a command for indexes, and one is missing", listing, logFacts{lacksIndex: true}, IndexAbsent},
		{"a missing index is a finding of a check", checking, logFacts{state: opened, lacksIndex: true}, Whole},
	} {
		if got := c.scope.logReading(c.log); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestIndexReading(t *testing.T) {
	const txn = logdir.KindTxnIndex
	for _, c := range []struct {
		name  string
		scope Scope
		index indexFacts
		want  Reading
	}{
		{"compared", checking, indexFacts{state: opened, log: opened}, Whole},
		{"forgotten", checking, indexFacts{log: opened}, NotRead},
		{"not opened, and optional", onlyLogs, indexFacts{}, NotNeeded},
		{"passed over by a selection", selects, indexFacts{}, NotNeeded},
		{"deleted by a broker", checking, indexFacts{expendable: true}, NotNeeded},
		{"only its log was named", checking, indexFacts{besideNamedLog: true}, NotNeeded},
		{"not opened, because its log is unreadable", checking, indexFacts{log: unreadable}, LogUnreadable},
		{"opened, but its log is unreadable", checking, indexFacts{state: opened, log: unreadable}, LogUnreadable},
		{"unreadable", checking, indexFacts{state: unreadable}, Unreadable},
		{"unreadable, and optional", onlyLogs, indexFacts{state: unreadable}, Whole},
		{"beside a damaged log", checking, indexFacts{state: opened, log: damaged}, LogDamaged},
		{"inferred base", checking, indexFacts{state: opened, baseInferred: true}, BaseInferred},
		{"inferred base, and optional", onlyLogs, indexFacts{state: opened, baseInferred: true}, BaseInferred},
		{"no .index in a check", checking, indexFacts{state: opened, noOffsetIndex: true}, Whole},
		{"no .index for --verify-index-only", verifies, indexFacts{state: opened, noOffsetIndex: true}, OffsetIndexAbsent},
		{"no .index for --index-sanity-check", ends, indexFacts{state: opened, noOffsetIndex: true}, OffsetIndexAbsent},
		{"--verify-index-only", verifies, indexFacts{state: opened}, Whole},
		{"--index-sanity-check", ends, indexFacts{state: opened}, EndsOnly},
		{"--index-sanity-check lists a .txnindex", ends, indexFacts{kind: txn, state: opened}, Whole},
		{"--verify-index-only lists a .txnindex", verifies, indexFacts{kind: txn, state: opened, noOffsetIndex: true}, Whole},
	} {
		if got := c.scope.indexReading(c.index); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestOrphanReading(t *testing.T) {
	for _, c := range []struct {
		name   string
		scope  Scope
		orphan orphanFacts
		want   Reading
	}{
		{"in a partition", checking, orphanFacts{}, LogAbsent},
		{"in a partition that is listed", listing, orphanFacts{}, LogAbsent},
		{"named for a check", checking, orphanFacts{named: true}, LogAbsent},
		{"a .txnindex named for a check", checking, orphanFacts{kind: logdir.KindTxnIndex, named: true}, LogAbsent},
		{"named for a listing", listing, orphanFacts{named: true}, IndexAlone},
		{"named, and a leftover", checking, orphanFacts{named: true, mayBeLeftOver: true}, IndexAlone},
		{"named while its segment is deleted", checking, orphanFacts{named: true, beingDeleted: true}, LogAbsent},
		{"a leftover", checking, orphanFacts{mayBeLeftOver: true}, IndexAlone},
		{"its segment is being deleted", checking, orphanFacts{beingDeleted: true}, NotNeeded},
		{"its offsets don't matter", checking, orphanFacts{irrelevant: true}, NotNeeded},
	} {
		if got := c.scope.orphanReading(c.orphan); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestStrayReading(t *testing.T) {
	asBroker := Scope{Logs: true, AsBroker: true}
	inPlace := Scope{Logs: true, InPlace: true}
	for _, c := range []struct {
		name  string
		scope Scope
		stray strayFacts
		want  Reading
	}{
		{"a log among fixtures", checking, strayFacts{}, Whole},
		{"an index among fixtures", checking, strayFacts{index: true}, Whole},
		{"an archive in a log dir", checking, strayFacts{packed: true, inLogDir: true}, Whole},
		{"outside the chosen partitions", checking, strayFacts{topicsChosen: true}, NotChosen},
		{"inside a chosen partition", checking, strayFacts{topicsChosen: true, inPartition: true}, Whole},
		{"the backup of an index", checking, strayFacts{backup: true, index: true}, NotNeeded},
		{"the backup of a fixture's log", checking, strayFacts{backup: true}, Whole},
		{"the backup of a broker's log", checking, strayFacts{backup: true, inLogDir: true}, OnlyIfNamed},
		{"a second log with the same base", checking, strayFacts{duplicate: true}, Whole},
		{"as a broker: a log", asBroker, strayFacts{}, NotRead},
		{"as a broker: a log in its partition", asBroker, strayFacts{inLogDir: true, inPartition: true}, NotRead},
		{"as a broker: a log beside its partitions", asBroker, strayFacts{inLogDir: true}, OnlyIfNamed},
		{"as a broker: an index", asBroker, strayFacts{index: true}, NotNeeded},
		{"as a broker: a second log with the same base", asBroker, strayFacts{duplicate: true}, NotNeeded},
		{"in place: among fixtures", inPlace, strayFacts{}, Whole},
		{"in place: packed", inPlace, strayFacts{packed: true}, NotRead},
		{"in place: in a log dir", inPlace, strayFacts{inLogDir: true}, OnlyIfNamed},
	} {
		got, cause := c.scope.strayReading(c.stray)
		if got != c.want || (cause != "") != (got.Weight() >= Incomplete) {
			t.Errorf("%s: %s (%q), want %s", c.name, got, cause, c.want)
		}
	}
}

package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
)

// rows are the cases of a rule, by the name of the situation.
type rows[In any, Out comparable] map[string]struct {
	in   In
	want Out
}

func (all rows[In, Out]) check(t *testing.T, rule func(In) Out) {
	t.Helper()
	for name, row := range all {
		equal(t, name, rule(row.in), row.want)
	}
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %#v, want %#v", what, got, want)
	}
}

func newFinding(code finding.Code, severity finding.Severity, file string) *finding.Finding {
	f := finding.At(code, file)
	f.Severity = severity
	return &f
}

func TestWhenStartupKeepsAllRecords(t *testing.T) {
	type f = logForecast
	rows[f, bool]{
		"a torn batch after the last acknowledged one": {f{inSync: true, end: 5, reached: 5, requiredEnd: 5}, true},
		"the torn batch may have been acknowledged":    {f{inSync: true, end: 5, reached: 5, requiredEnd: 6}, false},
		"a replica out of sync may lag":                {f{end: 5, reached: 5, requiredEnd: 6}, true},
		"a replica out of sync loses what it had":      {f{end: 4, reached: 5, requiredEnd: 6}, false},
		"a hole":                              {f{holes: offsets.Between(1, 2)}, false},
		"it must catch up first":              {f{mustCatchUp: true}, false},
		"startup truncates intact records":    {f{harmful: true}, false},
		"the log doesn't load":                {f{fails: true}, false},
		"the broker would append after zeros": {f{keepsZeros: true}, false},
		"its records are disputed":            {f{wrongRecords: true}, false},
	}.check(t, f.keepsAll)
}

func TestWhenStartupTruncatesAllDamage(t *testing.T) {
	type f = logForecast
	hole := offsets.Between(5, 6)
	rows[f, bool]{
		"it is truncated at the hole":                   {f{holes: hole, end: 5, hasRecords: true, harmful: true}, true},
		"the hole is in a segment that isn't recovered": {f{holes: hole, end: 6}, false},
		"damaged bytes stay":                            {f{damageStays: true}, false},
		"the log doesn't load":                          {f{fails: true}, false},
		"the hole may have had a tombstone":             {f{compacted: true, holes: hole, end: 5, hasRecords: true}, false},
		"a compacted log keeps no value":                {f{compacted: true, holes: hole}, true},
		"a compacted log has lost no offset":            {f{compacted: true, end: 5, hasRecords: true}, true},
	}.check(t, f.truncatesDamage)
}

func TestWhenAFillIsEnough(t *testing.T) {
	rows[fill, bool]{
		"another local copy has the batches":    {fill{}, true},
		"they are on another machine":           {fill{needsFetch: true}, false},
		"no copy has them":                      {fill{leavesHoles: true}, false},
		"only a damaged compacted log has them": {fill{mixesCompacted: true}, false},
		"only a former leader has them":         {fill{takesUnconfirmed: true}, false},
		"another copy has its lost end":         {fill{ownEndLost: true}, true},
		"it never had the lost end":             {fill{allEndsLost: true}, true},
		"no copy has its lost end":              {fill{ownEndLost: true, allEndsLost: true}, false},
		"intact batches differ":                 {fill{conflict: true}, false},
		"the last leader lacks records":         {fill{disputed: true}, false},
		"malformed records would stay":          {fill{malformed: true}, false},
		"a preferred copy replaces them":        {fill{malformed: true, copyPreferred: true}, true},
		"a .swap file would undo it":            {fill{pendingSwap: true}, false},
		"the disk may not be mounted":           {fill{mayBeUnmounted: true}, false},
		"the disk is full":                      {fill{diskFull: true}, false},
	}.check(t, fill.isEnough)
}

func TestWhichReplicaServesAllRecords(t *testing.T) {
	type s = fetchSource
	with := func(code finding.Code, severity finding.Severity) s {
		return s{inSync: true, complete: true, findings: []*finding.Finding{newFinding(code, severity, "file")}}
	}
	rows[s, bool]{
		"in sync and complete":           {s{inSync: true, complete: true}, true},
		"out of sync":                    {s{complete: true}, false},
		"damaged":                        {s{inSync: true}, false},
		"a torn tail":                    {s{inSync: true, leftToStartup: true}, true},
		"it has to fetch records itself": {s{inSync: true, leftToStartup: true, refetched: true}, false},
		"the coordinator can't load it":  {s{inSync: true, complete: true, unloadable: true}, false},
		"malformed records":              {with(finding.RecordUndecodable, finding.Error), false},
		"it doesn't load":                {with(finding.LoadFails, finding.Error), false},
		"only a warning about retention": {with(finding.RetentionDue, finding.Warning), true},
		"an index that is rebuilt":       {with(finding.IndexOffsetMismatch, finding.Error), true},
	}.check(t, s.servesAll)
}

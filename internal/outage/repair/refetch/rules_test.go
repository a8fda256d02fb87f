package refetch

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestWhenStartupKeepsAllRecords(t *testing.T) {
	type f = logForecast
	repairtest.Rows[f, bool]{
		"a torn batch after the last acknowledged one": {f{inSync: true, end: 5, reached: 5, requiredEnd: 5}, true},
		"the torn batch may have been acknowledged":    {f{inSync: true, end: 5, reached: 5, requiredEnd: 6}, false},
		"a replica out of sync may lag":                {f{end: 5, reached: 5, requiredEnd: 6}, true},
		"a replica out of sync loses what it had":      {f{end: 4, reached: 5, requiredEnd: 6}, false},
		"a hole":                              {f{holes: offsets.Between(1, 2)}, false},
		"startup truncates intact records":    {f{harmful: true}, false},
		"the log doesn't load":                {f{fails: true}, false},
		"the broker would append after zeros": {f{keepsZeros: true}, false},
		"an index stays wrong":                {f{keepsFaultyFile: true}, false},
		"its records are disputed":            {f{wrongRecords: true}, false},
	}.Check(t, f.keepsAll)
}

func TestWhenStartupTruncatesAllDamage(t *testing.T) {
	type f = logForecast
	hole := offsets.Between(5, 6)
	repairtest.Rows[f, bool]{
		"it is truncated at the hole":                   {f{holes: hole, end: 5, hasRecords: true, harmful: true}, true},
		"the hole is in a segment that isn't recovered": {f{holes: hole, end: 6}, false},
		"damaged bytes stay":                            {f{damageStays: true}, false},
		"the log doesn't load":                          {f{fails: true}, false},
		"an index stays wrong":                          {f{keepsFaultyFile: true}, false},
		"the hole may have had a tombstone":             {f{compacted: true, holes: hole, end: 5, hasRecords: true}, false},
		"the leader still has that tombstone":           {f{compacted: true, holes: hole, end: 5, hasRecords: true, lossIsRecent: true}, true},
		"a compacted log keeps no value":                {f{compacted: true, holes: hole}, true},
		"a compacted log has lost no offset":            {f{compacted: true, end: 5, hasRecords: true}, true},
	}.Check(t, f.truncatesDamage)
}

func TestWhichReplicaServesAllRecords(t *testing.T) {
	type s = fetchSource
	with := func(code finding.Code, severity finding.Severity) s {
		return s{inSync: true, complete: true, findings: []*finding.Finding{repairtest.Finding(code, severity, "file")}}
	}
	repairtest.Rows[s, bool]{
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
	}.Check(t, s.servesAll)
}

func TestEstimateBytes(t *testing.T) {
	intact := inventory.Segment{Base: 10, End: 20, Size: 1000}
	damaged := inventory.Segment{Base: 20, End: 22, Size: 1000, Damaged: true}
	zeroed := inventory.Segment{Base: 30, End: 30, Size: 1000, Damaged: true}
	empty := inventory.Segment{Base: 40, End: 40}
	for _, c := range []struct {
		name     string
		segments []inventory.Segment
		bytes    int64
		known    bool
	}{
		{"the average of all intact segments", []inventory.Segment{{End: 10, Size: 3000}, intact}, 10_000, true},
		{"a damaged segment is left out", []inventory.Segment{intact, damaged}, 5000, true},
		{"unless no other has a batch", []inventory.Segment{damaged, empty}, 25_000, true},
		{"no batch is intact", []inventory.Segment{zeroed, empty}, 0, false},
		{"the directory is gone", nil, 0, false},
	} {
		if bytes, known := estimateBytes(c.segments, 50); bytes != c.bytes || known != c.known {
			t.Errorf("%s: got %d, %v", c.name, bytes, known)
		}
	}
}

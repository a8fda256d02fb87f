package lookup

import (
	"reflect"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhatVerifyConcludes(t *testing.T) {
	torn := logOf(batchAt(0), batchAt(1), batchAt(2), batchAt(3), batchtest.Raw("the rest is not a batch"))
	for _, c := range []struct {
		name       string
		changed    files
		target     Target
		truthful   *bool
		verified   int
		unverified bool
	}{
		{"an offset", nil, Target{Offset: 3}, new(true), 1, false},
		{"a time", nil, byTime(30), new(true), 2, false},
		{"no index", files{"0.index": nil}, Target{Offset: 3}, nil, 0, false},
		{"only a time index", files{"0.index": nil}, byTime(30), new(true), 1, false},
		{"only the first of two segments has an index", files{"4.index": nil, "0.log": logOf(batchAt(0)), "0.index": {}}, Target{Offset: 3}, new(true), 1, false},
		{"a wrong entry that the lookup doesn't use", files{"0.index": offsetEntries(1, 2, 3, 3)}, Target{Offset: 3}, new(false), 1, false},
		{"a damaged log", files{"0.log": torn}, Target{Offset: 3}, new(true), 1, true},
	} {
		_, r := find(t, twoSegments(t, c.changed), c.target, Options{Verify: true})
		if !reflect.DeepEqual(r.IndexesMatchLog, c.truthful) || len(r.Verified) != c.verified || r.Unverified != c.unverified {
			t.Errorf("%s: got %+v", c.name, r)
		}
	}
}

func TestVerifyChecksNoIndexThatIsIgnored(t *testing.T) {
	if _, r := find(t, twoSegments(t, nil), Target{}, Options{Verify: true, NoIndex: true}); r.IndexesMatchLog != nil || r.Verified != nil {
		t.Errorf("got %+v", r)
	}
}

// The last time entry matches its batch, so only a scan sees the later timestamp before it.
func TestVerifyPrefersTheResultOfTheScan(t *testing.T) {
	late := batchtest.NewBatch(0, 99, batchtest.KV("k", "v"))
	dir := twoSegments(t, files{"0.log": logOf(late, batchAt(1), batchAt(2), batchAt(3))})
	_, r := find(t, dir, byTime(99), Options{Verify: true})
	if r.Found == nil || r.IndexesMatchLog == nil || *r.IndexesMatchLog || codesOf(r) != string(finding.TimeIndexMismatch) {
		t.Errorf("got %+v", r)
	}
}

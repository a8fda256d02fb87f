package indexcheck

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
)

func TestHarmOfAMissingIndex(t *testing.T) {
	recovery := []finding.Harm{finding.RecoveryAtStartup}
	undated := []finding.Harm{finding.EarlyRetention, finding.WrongTimeLookups}
	for _, c := range []struct {
		name  string
		kind  indexfile.Kind
		use   Use
		code  finding.Code
		harms []finding.Harm
	}{
		{"an .index", indexfile.Offset, Rebuilt, finding.IndexMissing, recovery},
		{"a .timeindex that recovery rebuilds", indexfile.Time, Rebuilt, finding.TimeIndexMissing, recovery},
		{"a .timeindex that is replaced by an empty one", indexfile.Time, Trusted, finding.TimeIndexMissing, undated},
	} {
		if f := Missing(c.kind, "file", c.use, false); f.Code != c.code || !slices.Equal(f.Detail.Harms, c.harms) {
			t.Errorf("%s: %s with %v, want %s with %v", c.name, f.Code, f.Detail.Harms, c.code, c.harms)
		}
	}
}

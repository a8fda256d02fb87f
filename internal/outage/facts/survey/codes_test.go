package survey

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestWhatAFindingSpoils(t *testing.T) {
	for _, c := range []struct {
		code              finding.Code
		severity          finding.Severity
		records, metadata bool
	}{
		{finding.RecordUndecodable, finding.Error, true, true},
		{finding.RecordUndecodable, finding.Warning, false, false},
		{finding.BatchCRCMismatch, finding.Error, false, true},
		{finding.MetadataGap, finding.Error, false, true},
		{finding.IndexNotIncreasing, finding.Error, false, false},
	} {
		f := &finding.Finding{Code: c.code, Severity: c.severity}
		if SpoilsRecords(f) != c.records || DamagesMetadata(f) != c.metadata {
			t.Errorf("%+v: got %v and %v", c, SpoilsRecords(f), DamagesMetadata(f))
		}
	}
}

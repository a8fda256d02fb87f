package finding

import "testing"

func TestWhatStopsStartup(t *testing.T) {
	for name, c := range map[string]struct {
		f                  Finding
		anywhere, inLogDir bool
	}{
		"a name that a broker refuses": {Finding{Code: FileName, Severity: Error}, true, true},
		"a name that it may accept":    {Finding{Code: FileName, Severity: Warning}, false, true},
		"the id of another node":       {Finding{Code: NodeIDMismatch, Severity: Error}, true, true},
		"a missing log dir":            {Finding{Code: LogDirMissing, Severity: Error}, false, false},
		"a damaged batch":              {Finding{Code: BatchCRCMismatch, Severity: Error}, false, true},
		"a file that a broker refuses": {Finding{Code: CheckpointMalformed, Severity: Error, Internal: Internal{BrokerRefusesFile: true}}, true, true},
		"an index that fails the load": {Finding{Code: IndexSize, Severity: Warning, Detail: Detail{Harms: []Harm{StartupFails}}}, true, true},
		"any other index":              {Finding{Code: IndexSize, Severity: Error}, false, false},
	} {
		if anywhere, inLogDir := c.f.StopsStartup(), c.f.StopsStartupInLogDir(); anywhere != c.anywhere || inLogDir != c.inLogDir {
			t.Errorf("%s: got %v, and %v in a log dir", name, anywhere, inLogDir)
		}
	}
}

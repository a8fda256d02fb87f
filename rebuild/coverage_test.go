package rebuild_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/rebuild"
)

func TestPathsReadsOrReportsEveryFile(t *testing.T) {
	partition := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	if err := os.Rename(partition+"/00000000000000000450.log", partition+"/copy.log"); err != nil {
		t.Fatal(err)
	}
	var logs []string
	var failed []error
	for plan, err := range rebuild.Paths(t.Context(), []string{partition}, rebuild.Options{}) {
		if err != nil {
			failed = append(failed, err)
		} else {
			logs = append(logs, filepath.Base(plan.Log))
		}
	}
	if len(logs) != 5 || logs[4] != "copy.log" {
		t.Errorf("plans for %v", logs)
	}
	if len(failed) != 1 || !strings.Contains(failed[0].Error(), "00000000000000000450.index") {
		t.Errorf("the indexes without their log are not the one error: %v", failed)
	}
}

package facts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafkaversion"
)

func TestWhichBrokersStartWithAnUnwritablePartitionDirectory(t *testing.T) {
	for _, c := range []struct {
		mode          evidence.Mode
		release       kafkaversion.Version
		clean, starts bool
	}{
		{evidence.ZooKeeper, kafkaversion.Version{2, 8}, true, false},
		{evidence.ZooKeeper, kafkaversion.Version{3, 8, 1}, true, false},
		{evidence.ZooKeeper, kafkaversion.Version{3, 9}, true, true},
		{evidence.ZooKeeper, kafkaversion.Version{3, 9}, false, false},
		{evidence.KRaft, kafkaversion.Version{3, 9}, true, false},
		{evidence.KRaft, kafkaversion.Version{4, 4}, true, false},
	} {
		files := &evidence.Dir{Broker: evidence.Broker{Mode: c.mode, Release: c.release}}
		r := &Replica{Path: "orders-0", LogDir: &LogDir{Clean: c.clean, Evidence: files}}
		if got := r.onlyWrittenAfterStartup(&finding.Finding{File: r.Path}); got != c.starts {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

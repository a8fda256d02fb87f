package dirname

import (
	"os"
	"path/filepath"
	"testing"
)

func TestANameDoesNotDependOnHowItsPathIsTyped(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "orders-0")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	for _, path := range []string{dir, dir + "/", dir + "/.", ".", "./", "../orders-0", "below/.."} {
		if got := Of(path); got != "orders-0" {
			t.Errorf("%s has the name %q", path, got)
		}
		if got := Above(path + "/0.log"); got != "orders-0" {
			t.Errorf("the log in %s is in %q", path, got)
		}
	}
}

func TestInternalTopic(t *testing.T) {
	for _, c := range []struct {
		name, topic string
		isSetAside  bool
	}{
		{"__consumer_offsets-12", ConsumerOffsets, false},
		{"__transaction_state-3.tgz", TransactionState, false},
		{"__cluster_metadata-0.abc-stray", ClusterMetadata, true},
		{"__consumer_offsets-copy-0", "", false},
		{"__consumer_offsets", "", false},
		{"orders-0", "", false},
	} {
		if topic, isSetAside := InternalTopic(c.name); topic != c.topic || isSetAside != c.isSetAside {
			t.Errorf("%s: got %q and %v", c.name, topic, isSetAside)
		}
	}
}

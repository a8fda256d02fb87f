package aged_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

// replaceDisk leaves of a log dir only what kafka-storage.sh format writes into a new one.
func (o operator) replaceDisk(dir string) {
	path := filepath.Join(dir, "meta.properties")
	meta, err := os.ReadFile(path)
	if err != nil {
		o.Fatal(err)
	}
	meta = regexp.MustCompile(`directory.id=.*`).ReplaceAll(meta, []byte("directory.id=AAAAAAAAQQCAAAAAAAAB9w"))
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755), os.WriteFile(path, meta, 0o644)); err != nil {
		o.Fatal(err)
	}
}

// The new disk may be one more, so only the configuration shows that the partitions of the old one are gone.
func TestAReplacedDiskKeepsTheStartOpen(t *testing.T) {
	for _, node := range []int32{2, 3} {
		o := operator{t, aged.Copy{Life: aged.Elections, Name: "killed"}.Lay(t)}
		o.replaceDisk(o.Dirs(node)[0])
		if status := o.on(o.Dirs(), "status").of("status")[0]; status.Start != "later" || !status.NewDisk {
			t.Errorf("broker %d: %s: %s", node, status.Start, status.Reason)
		}
	}
}

// Broker 1 lags, so another one must start first, but not one with an empty disk.
func TestABrokerWithAnEmptyDiskNeverStartsFirst(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "zk-diverged"}.Lay(t)}
	order := o.on(o.Dirs(), "status").of("status")[0].StartOrder
	if len(order) == 0 {
		t.Fatal("no order of starts")
	}
	emptied, used := filepath.Join(o.Root, "empty"), o.Dirs(order[0])[0]
	meta, err := os.ReadFile(filepath.Join(used, "meta.properties"))
	if err := errors.Join(err, os.Mkdir(emptied, 0o755), os.WriteFile(filepath.Join(emptied, "meta.properties"), meta, 0o644)); err != nil {
		t.Fatal(err)
	}
	o.replaceDisk(emptied)
	if got := o.on(append(o.Dirs(), emptied), "status").of("status")[0].StartOrder; slices.Contains(got, order[0]) {
		t.Errorf("the order is %v", got)
	}
}

func TestAGarbledHeaderCountsNoMoreRecordsThanItHasBytes(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Elections, Name: "clean"}.Lay(t)}
	r := o.Replica(2, "solo-0")
	r.Flip("0.log", 23, 6) // the highest byte of lastOffsetDelta
	if p := o.on(o.Dirs(2), "status", "--topic", "solo").of("problem")[0]; p.Records > 2*r.Load().End+1000 {
		t.Errorf("%d records are at stake", p.Records)
	}
}

// One of three nodes that are controllers too elects no leader, so the order begins with two.
func TestTheOrderOfStartsBeginsWithAMajority(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.BusyKRaft, Name: "05-catching-up"}.Lay(t)}
	status := o.on(o.Dirs(), "status").of("status")[0]
	if !slices.Equal(status.StartOrder, []int32{2, 3}) || status.StartTogether != 2 {
		t.Errorf("the order is %v, and %d start together", status.StartOrder, status.StartTogether)
	}
}

package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

func TestABundleHasNoTransactionalID(t *testing.T) {
	type bundleNames struct{ verbatim }
	r := new(Report)
	r.LockedOut = []facts.LockedOut{{Coordinator: &txnstate.State{ID: "billing"}, Replica: new(facts.Replica)}}
	for names, want := range map[Names]string{Verbatim: "billing", bundleNames{}: "(withheld)"} {
		if got := LockedOutObjectsOf(&r.Report, names)[0].TransactionalID; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

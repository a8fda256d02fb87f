package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts"
)

func TestABundleNamesAnIncompleteTransactionOnlyByItsProducerID(t *testing.T) {
	type bundleNames struct{ verbatim }
	found := &facts.Incomplete{Producers: []facts.Producer{{ID: 7, TransactionalID: "billing"}}}
	for names, want := range map[Names]ProducerObject{
		Verbatim:      {ProducerID: 7, TransactionalID: "billing"},
		bundleNames{}: {ProducerID: 7},
	} {
		if got := IncompleteObjectOf(found, names).Producers[0]; got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

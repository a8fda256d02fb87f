package txnstate_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/inspect/transactions"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// Where the coordinator's log knows an outcome, it is that of the marker that a broker wrote.
func TestEndingsAreThoseOfTheMarkers(t *testing.T) {
	proved := map[transactions.State]int{}
	for _, state := range []string{"schemas", "tiered", "deleterecords"} {
		s := storetest.Open(t, fixture.LogDirs(t, fixture.State(t, state))[0])
		endings := txnstate.ReadEndings(t.Context(), s.Targets())
		for report, err := range transactions.Read(t.Context(), s, true) {
			if err == nil {
				err = report.Ended(t.Context(), func(x *transactions.Transaction) {
					committed, known := endings.Of(x.ProducerID, x.ProducerEpoch-1) // the marker has the next epoch
					if known && committed != (x.State == transactions.Committed) {
						t.Errorf("%s: the coordinator contradicts %+v", state, x)
					} else if known {
						proved[x.State]++
					}
				})
			}
			if err != nil {
				t.Fatal(err)
			}
			for _, x := range report.OpenList {
				if _, known := endings.Of(x.ProducerID, x.ProducerEpoch); known {
					t.Errorf("%s: %+v is open", state, x)
				}
			}
		}
	}
	if len(proved) != 2 {
		t.Errorf("proved only %v", proved)
	}
}

func TestOnlyAnEpochWithOneTransactionHasAnEnding(t *testing.T) {
	for clientVersion, want := range map[uint16]bool{0: false, 2: true} {
		log := append([]storedState{{name: "Ongoing", epoch: 5, version: clientVersion}}, storedState{version: 2, epoch: 6}.endsWith("Abort")...)
		if _, known := txnstate.ReadEndings(t.Context(), storeWith(t, log).Targets()).Of(7, 5); known != want {
			t.Errorf("a client of version %d: the ending is known: %t", clientVersion, known)
		}
	}
}

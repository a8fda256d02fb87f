// Package assess gives every command that reads a log the verdict of sanity-check. The bytes of a log aren't enough for
// that. A torn last batch is damage after a clean shutdown, but not after a crash, and a deleted segment leaves only intact
// batches.
//
// Begin with scan.go, which a reader calls for each log.
//
// A reader gets the chosen logs from [store.Store.Walk], and then needs two calls:
//
//   - [Assessor.Scan] yields the batches of some logs with their findings already rated, and what is missing beside each log.
//   - [Assessor.Absent] says what the run lacks although no log shows it, such as a whole partition. The code that all
//     commands share makes this call, so a command only declares its [Needs].
//
// A reader that can't use Scan, because it reads in parallel or corrects batches, calls its two halves: [Assessor.Rate] for each
// finding, and [Assessor.MissingBeside] for each log. One that looks for particular offsets asks [Assessor.MissingIn].
// Zeros at the end of a log raise two further questions: whether a batch before them may be shown ([Assessor.IsTornBeforeZeros]),
// and whether they prove a power cut ([Assessor.ZerosAtEnd]).
//
// # Named logs
//
// A log that the user has named answers for its own offsets, and only a proved loss counts. So an intact log of a damaged
// partition passes, and so does a single copied file.
package assess

import (
	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// Assessor gives the verdicts about the inputs of one run. It keeps its conclusions in the store, so any number of them
// may exist, and several goroutines may use one.
type Assessor struct{ store *store.Store }

// In returns the assessor for the inputs in a store.
func In(s *store.Store) Assessor { return Assessor{s} }

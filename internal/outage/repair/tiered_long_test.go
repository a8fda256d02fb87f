//go:build long

package repair

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Whatever is lost, and whatever the operator has downloaded, a repair either leaves every uploaded record readable, or
// asks. Only an answer that names the partition gives records up, and each such choice says what it costs.
func TestNoRepairGivesUpRemoteRecordsUnasked(t *testing.T) {
	faults := map[string]func(tieredBroker){
		"directory":   func(b tieredBroker) { b.remove("b2/solo-0") },
		"every trace": func(b tieredBroker) { b.remove("b2/solo-0", "b2/*-checkpoint") },
		"segments":    func(b tieredBroker) { b.remove("b2/solo-0/0*") },
		"epochs":      func(b tieredBroker) { b.zero("b2/solo-0/leader-epoch-checkpoint", 0, 99) },
		"hole":        func(b tieredBroker) { b.zero("b2/solo-0/*1260.log", 8192, 12288) },
		"hole and epochs": func(b tieredBroker) {
			b.zero("b2/solo-0/*1080.log", 0, 4096)
			b.remove("b2/solo-0/leader-epoch-checkpoint")
		},
	}
	sources := map[string]func(tieredBroker){
		"uploads": func(tieredBroker) {},
		"nothing": func(b tieredBroker) { b.remove("b2/__remote_log_metadata-*/0*") },
		"a log": func(b tieredBroker) {
			b.remove("b2/__remote_log_metadata-*/0*")
			b.download(".log", logdir.FileName(1260, logdir.KindLog))
		},
		"a log and its epochs": func(b tieredBroker) {
			b.remove("b2/__remote_log_metadata-*/0*")
			b.download(".log", logdir.FileName(1260, logdir.KindLog))
			b.download(".leader_epoch_checkpoint", "leader-epoch-checkpoint")
		},
	}
	for fault, damage := range faults {
		for source, provide := range sources {
			t.Run(fault+" with "+source, func(t *testing.T) {
				t.Parallel()
				b := tieredBroker{t, fixture.Incident(t, "tiered")}
				damage(b)
				provide(b)
				// Without the list of uploads, any offset that the checkpoints show to be missing may be remote too.
				listedOrNotMissing := source == "uploads" || fault == "every trace" || fault == "epochs"
				hasEpochs := source == "uploads" || source == "a log and its epochs"
				b.repairsSafely(hasEpochs && listedOrNotMissing && !strings.HasPrefix(fault, "hole"))
			})
		}
	}
}

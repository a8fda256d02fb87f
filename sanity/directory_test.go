package sanity

import (
	"io/fs"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// The log start offset may show that the records of a missing partition were deleted on purpose.
func TestAMissingPartitionIsOnlyALossIfAllCheckpointsWereRead(t *testing.T) {
	missing := func(s *scene) {
		withoutDirectory(s)
		withMetadata(21, cluster.UUID{1, 2, 3})(s)
		highWatermark(2)(s)
		recoveryPoint(2)(s)
		logStartAt(1)(s)
	}
	expect(t, "all are readable", "", "error records-missing", missing)
	expect(t, "one isn't", "", "io-error|!records-missing", missing, unopenable("log-start-offset-checkpoint", fs.ErrPermission))
}

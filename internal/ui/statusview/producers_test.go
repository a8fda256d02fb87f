package statusview

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
)

func TestRemarksAboutApplications(t *testing.T) {
	producers := []status.ProducerObject{{TransactionalID: "a\n"}, {ProducerID: 2}, {ProducerID: 3}, {}, {}}
	for _, c := range []struct{ got, want string }{
		{IncompleteText(&status.IncompleteObject{Since: 1999, Producers: producers}), `"a\n", 2, 3 and 2 more (see --format json) since 1970-01-01T00:00:01Z`},
		{IncompleteText(&status.IncompleteObject{Producers: producers, IfOnlyBroker: true}), "without another replica, "},
		{LockedOutText([]status.LockedOutObject{{}, {Streams: true}}), "a new transactional.id, or delete the file kafka-streams-process-metadata"},
		{SkippedText([]facts.SkippedCheck{facts.SkippedHanging, "newer-rule"}), "hanging transactions and newer-rule"},
	} {
		if !strings.Contains(c.got, c.want) {
			t.Errorf("%q lacks %q", c.got, c.want)
		}
	}
}

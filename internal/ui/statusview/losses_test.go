package statusview

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/status"
)

func TestOnlyHolesInInternalTopicsGetAWarning(t *testing.T) {
	for _, c := range []struct {
		loss survey.Loss
		want string
	}{
		{survey.Loss{Partition: "__consumer_offsets-7"}, "kafsck groups"},
		{survey.Loss{Partition: "__transaction_state-0"}, "kafsck transactions"},
		{survey.Loss{Partition: "__consumer_offsets-7", AtEnd: true}, ""},
		{survey.Loss{Partition: "__consumer_offsets-copy-0"}, ""},
	} {
		got := strings.Join(InternalLossTexts(status.Losses{c.loss}), "\n")
		if !strings.HasSuffix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c.loss, got)
		}
	}
}

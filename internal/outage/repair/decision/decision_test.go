package decision

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

func TestOnlyATransactionHasARecommendedOutcome(t *testing.T) {
	repairtest.Rows[*Decision, bool]{
		"the suggested repair ends it": {&Decision{Transaction: &OpenTransaction{IsRecommended: true}}, true},
		"it stays open":                {&Decision{Transaction: &OpenTransaction{}}, false},
		"a decision about lost data":   {&Decision{Kind: Lost}, false},
	}.Check(t, (*Decision).HasRecommendedOutcome)
}

//go:build long

package running

import "testing"

func TestEachCommandSeesOneMomentAtEachAccess(t *testing.T) {
	checkOneMoment(t, sample{commandLines: 1, accesses: 1})
}

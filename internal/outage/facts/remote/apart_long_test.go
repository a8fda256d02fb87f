//go:build long

package remote_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func TestApartEqualsTogetherOnMoreDays(t *testing.T) {
	apartEqualsTogether(t, plainDays, plainDays+fixture.Seeds(t, 27))
}

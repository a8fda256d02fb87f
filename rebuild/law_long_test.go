//go:build long

package rebuild_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func TestARebuildDoesNoHarmInManyHistories(t *testing.T) {
	tryLaw(t, plainLawSeeds, plainLawSeeds+fixture.Seeds(t, 1500))
}

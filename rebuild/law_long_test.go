//go:build long

package rebuild_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func TestARebuildDoesNoHarmInManyHistories(t *testing.T) {
	tryLaw(t, losses, plainLawSeeds, plainLawSeeds+fixture.Seeds(t, 1500))
}

func TestARebuildDoesNoHarmBesideManyEmptiedLogs(t *testing.T) {
	tryLaw(t, emptiedLogs, plainEmptiedSeeds, plainEmptiedSeeds+fixture.Seeds(t, 560))
}

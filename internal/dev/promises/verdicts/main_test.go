package verdicts

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func TestMain(m *testing.M) { fixture.Run(m) }

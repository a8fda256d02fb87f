package recordbatch_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func TestMain(m *testing.M) { fixture.RunOnDisk(m) }

package pages

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/standin"
)

func TestMain(m *testing.M) { standin.Main(m) }

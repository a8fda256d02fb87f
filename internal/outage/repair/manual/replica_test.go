package manual

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichLogNamesAreTooShort(t *testing.T) {
	repairtest.Rows[string, bool]{
		"no leading zeros":  {"0.log", true},
		"20 digits":         {batchtest.FileName(450, ".log"), false},
		"an index":          {"450.index", false},
		"no number":         {"server.log", false},
		"a negative number": {"-1.log", false},
	}.Check(t, hasShortOffset)
}

package recordbatch

import (
	"fmt"
	"strings"
	"testing"
)

func TestHeaderFieldsExplainEachBit(t *testing.T) {
	describe := func(data []byte) string { return fmt.Sprint(HeaderFields(loadedBatch(data))) }
	intact := withValue("v")
	changed := patched(intact, 21, 1, 0x70)
	for _, word := range []string{"wrong", "transactional", "control", ", delete horizon", "the delete horizon", "unknown bits 0x100"} {
		if strings.Contains(describe(intact), word) || !strings.Contains(describe(changed), word) {
			t.Errorf("%q:\n%s\n%s", word, describe(intact), describe(changed))
		}
	}
}

func TestHeaderFieldsOfAnIncompleteHeader(t *testing.T) {
	b := loadedBatch(withValue("v"))
	b.Data = b.Data[:17]
	if fields := HeaderFields(b); fields[len(fields)-1].Name != "magic" {
		t.Error(fields)
	}
}

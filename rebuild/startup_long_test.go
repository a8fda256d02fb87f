//go:build long

package rebuild_test

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/rebuild"
)

func TestStartupIsComparedAfterAnEarlierCommit(t *testing.T) {
	const intact = 501 // more than a group has
	b := draw(t, strings.Repeat("a|", intact)+"aa|a")
	b.addZeros(intact)
	b.write(b.file(0, ".txnindex"), make([]byte, 3*34)) // the listing has another size than the new file
	b.remove("*501.index")
	b.crash()
	plans := b.mustRebuild(rebuild.Options{OnlyDamaged: true, Prefix: true, InPlace: true})
	if got, want := worseStartupsOf(plans), "501: {true 504 0} to {true 503 1}"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

package aged_test

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/manual"
)

// docs/repair.md shows what repair prints for a decision.
func TestWorkedDecision(t *testing.T) {
	c := aged.Copy{Life: aged.Elections, Name: "killed"}.Lay(t)
	for node, position := range map[int32]int{1: 1024, 2: 2048, 3: 512} {
		c.Replica(node, "kv-0").Zero("0.log", position, 512)
	}
	t.Chdir(c.Root)
	const command = "repair --topic kv b1 b2 b3"
	var out bytes.Buffer
	cmd.Run(c.RunContext(), strings.Fields(command), cmd.Streams{In: strings.NewReader(""), Out: &out, Err: &out})
	printed := strings.TrimSpace(filepath.ToSlash(out.String()))
	if want := "$ kafsck " + command + "\n" + printed + "\n```"; !strings.Contains(manual.Read(t, manual.Repair), want) {
		t.Errorf("docs/repair.md should show\n%s", want)
	}
}

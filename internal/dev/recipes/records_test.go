//go:build recipes

package recipes

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// The commands and the query of the pages on dump find the order, the ten spoiled orders, and
// the last value that a real consumer got for each key.
func TestRecords(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "schemas"), "a")
	blocks := map[string]string{}
	_, latestValues, _ := strings.Cut(read(t, recipe("../recipes.md")), "### Get the latest value of each key")
	latestValues, _, _ = strings.Cut(latestValues, "\n#")
	pages := read(t, recipe("../dump.md")) + read(t, recipe("../schemas.md")) + latestValues
	for _, m := range regexp.MustCompile("(?s)```(sh|sql)\n(.*?)```").FindAllStringSubmatch(pages, -1) {
		blocks[m[1]] += m[2]
	}
	home := t.TempDir()
	const reportFailures = `trap 'echo "exit code $?"' ERR` + "\n"
	out := run(t, dir, "env", "HOME="+home, "LOGDIR=data", "bash", "-c", reportFailures+blocks["sh"])
	// The search can't look into a spoiled key, and --only-undecodable fails because it finds the spoiled orders.
	failures := regexp.MustCompile(`(?m)^exit code \d+$`).FindAllString(out, -1)
	hasRightExits := slices.Equal(failures, []string{"exit code 1", "exit code 3"})
	if !hasRightExits || strings.Count(out, `key: {"id":4711}`) != 1 || strings.Count(out, " error: ") != 10 {
		t.Errorf("the commands print:\n%s", out)
	}
	link := filepath.Join(home, "bin", "kafka-dump-log.sh")
	if out := run(t, dir, link, "--files", "data/orders-0/00000000000000000000.log"); !strings.Contains(out, "baseOffset: 0 ") {
		t.Errorf("the link prints:\n%s", out)
	}
	run(t, dir, "python", "-c", `
import duckdb, json, sys
last = {r["key"]["is"]["id"]: r for r in json.load(open("consumed.json", encoding="utf-8"))["customers-0"]}
want = sorted((r["offset"], id, r["value"]["is"]["after"]["name"]) for id, r in last.items() if r["value"])
got = sorted((offset, key["id"], value["after"]["name"]) for offset, key, value in duckdb.sql(sys.argv[1]).fetchall())
assert got == want and 0 < len(want) < len(last), (got, want)`, blocks["sql"])
}

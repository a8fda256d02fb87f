//go:build kafka && unix

package incidents

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// The last replica in sync loses its disks. A start on the new ones would empty the other replica.
func (c *pair) onNewDisks() {
	c.create("awaited", map[string]string{"min.insync.replicas": "1", "unclean.leader.election.enable": "false"}, 2, 3)
	want := c.Read("awaited")
	c.StopNode(intactNode)
	c.StopNode(harmedNode)
	c.LaunchNode(intactNode)
	oracle.Wait(c.t, "broker 3 is unfenced", func() bool { return c.IsActive(3) })
	for i, dir := range c.harmedDirs {
		c.formatAnew(dir, fmt.Sprintf("AAAAAAAAQQCAAAAAAAAB%dw", i))
	}
	dirs := strings.Join(c.harmedDirs, " ")
	c.find(c.shell("kafsck status "+dirs), `(start\? not yet: no broker has run on .* next: kafka-topics.sh)`)

	c.shell("kafka-topics.sh --bootstrap-server " + c.Address() + " --describe > topics.txt")
	args := "--leaders topics.txt " + dirs
	c.find(c.shell("kafsck status "+args), `(start\? no: awaited-0 is on no disk of broker 2)`)

	// cp replaces the printed scp.
	flags := c.find(c.shell("kafsck repair "+args), `scp -rp \S+awaited-0\S* FETCHED \\ && kafsck repair .*?(--from FETCHED --fill \S+)`)
	c.shell("mkdir -p FETCHED && cp -rp " + filepath.Join(c.intactDir, "awaited-0") + " FETCHED")
	// An unclean election could choose the empty replica of the first topic too.
	c.find(c.shell("kafsck repair "+args), `(scp -rp \S+unclean-0)`)
	c.shell("cp -rp " + filepath.Join(c.intactDir, "unclean-0") + " FETCHED")
	c.shell(fmt.Sprintf("kafsck repair --apply --keep-in %s --accept-loss lone-0 %s %s", filepath.Join(c.t.TempDir(), "kept"), flags, args))
	c.mayStart(args)

	c.StopNode(intactNode)
	c.startHarmedFirst(want)
}

// formatAnew leaves of a log dir what kafka-storage.sh format writes for a broker.
func (c *pair) formatAnew(dir, id string) {
	path := filepath.Join(dir, "meta.properties")
	meta := regexp.MustCompile(`directory.id=.*`).ReplaceAll(read(c.t, path), []byte("directory.id="+id))
	if err := os.RemoveAll(dir); err != nil {
		c.t.Fatal(err)
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		c.t.Fatal(err)
	}
	write(c.t, path, meta)
}

//go:build unix

package disks

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/pasted"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// replacements give node 1 new disks, and return the disks that it has lost.
var replacements = map[string]func(c *trio) []*nodeDisk{
	"the first disk": func(c *trio) []*nodeDisk { return c.configured[:1] },
	"the last disk":  func(c *trio) []*nodeDisk { return c.configured[len(c.configured)-1:] },
	"all disks":      func(c *trio) []*nodeDisk { return c.configured },
	"one more disk": func(c *trio) []*nodeDisk {
		added := &nodeDisk{node: failedNode, path: "b1/added", id: cluster.UUID{2: 9}}
		c.configured = append(c.configured, added)
		c.writeMetaProperties(added)
		return nil
	},
}

func forEachReplacement(t *testing.T, test func(c *trio, lost []*nodeDisk)) {
	for name, replace := range replacements {
		for seed := range fixture.Seeds(t, 4) {
			t.Run(fmt.Sprint(name, "/", seed), func(t *testing.T) {
				c := generateTrio(t, seed)
				lost := replace(c)
				for _, d := range lost {
					c.format(d)
				}
				c.configure()
				test(c, lost)
			})
		}
	}
}

func (c *trio) operator() operator { return operator{T: c.T, context: c.Context} }

// evidenceSets returns the arguments for node 1 with each subset of the files that describe it and the running cluster.
func (c *trio) evidenceSets() (sets [][]string) {
	sets = [][]string{pathsOf(c.configured)}
	for _, flag := range [][]string{{"--config", configFile}, {"--leaders", leadersFile}, {"--quorum", quorumFile}} {
		for _, args := range sets {
			sets = append(sets, slices.Concat(flag, args))
		}
	}
	return sets
}

func TestMoreEvidenceNeverBlocksANewDisk(t *testing.T) {
	forEachReplacement(t, func(c *trio, _ []*nodeDisk) {
		c.describe(nil)
		fixture.RequireUnchanged(c.T, c.Root)
		var allowed [][]string
		for _, args := range c.evidenceSets() {
			isSubset := func(fewer []string) bool {
				return !slices.ContainsFunc(fewer, func(arg string) bool { return !slices.Contains(args, arg) })
			}
			mustAllow := slices.Contains(args, "--leaders") || slices.ContainsFunc(allowed, isSubset)
			switch a := c.operator().status(args...); {
			case a.Start == "yes":
				allowed = append(allowed, args)
				if plan, exit := c.operator().kafsck("repair", args...); exit != 0 || strings.Contains(plan, "decide") {
					c.Errorf("%v: the node may start, but repair exits with %d:\n%s", args, exit, plan)
				}
			case mustAllow:
				c.Errorf("%v: %+v", args, a)
			default:
				c.supplyEvidence(args)
			}
		}
	})
}

// supplyEvidence runs each kafsck status that the advice asks for, until the node may start. The commands of Kafka's
// tools have already been run.
func (c *trio) supplyEvidence(args []string) {
	c.Helper()
	for range 4 {
		var a struct {
			answer
			AskLeaders struct{ Then string }
		}
		output, _ := c.operator().kafsck("status -f json", args...)
		lines := strings.Split(strings.TrimSpace(output), "\n")
		c.Must(json.Unmarshal([]byte(lines[len(lines)-1]), &a))
		if a.Start == "yes" {
			return
		}
		_, asked, found := strings.Cut(cmp.Or(a.AskLeaders.Then, a.Command), "kafsck status ")
		if !found {
			c.Errorf("%v is a dead end: %+v", args, a)
			return
		}
		args = pasted.Words(asked)
	}
	c.Errorf("the advice doesn't end: %v", args)
}

func TestNoEvidenceLetsAnAwaitedDiskStartEmpty(t *testing.T) {
	forEachReplacement(t, func(c *trio, lost []*nodeDisk) {
		i := slices.IndexFunc(c.topics, func(t *replicatedTopic) bool { return slices.Contains(lost, t.disks[0]) })
		if i < 0 {
			return
		}
		c.describe(c.topics[i])
		for _, args := range c.evidenceSets() {
			if a := c.operator().status(args...); a.Start == "yes" {
				c.Errorf("%v: %+v", args, a)
			}
		}
	})
}

func TestAStoppedClusterFillsANewDisk(t *testing.T) {
	forEachReplacement(t, func(c *trio, _ []*nodeDisk) {
		all := pathsOf(slices.Concat(c.configured, c.disksOf(2), c.disksOf(3)))
		if a := c.operator().status(all...); strings.Contains(a.Command, "rebuild-metadata") {
			c.Errorf("two controllers are intact: %+v", a)
		}
		c.operator().followAdvice(append([]string{"--config", configFile}, all...)...)
		for _, t := range c.topics {
			dirs := c.Glob("b1/*/" + t.name + "-0")
			if len(dirs) != 1 {
				c.Fatalf("%s has the directories %v", t.name, dirs)
			}
			if got, _ := recordsIn(dirs[0]); len(got) != recordsPerLog {
				c.Errorf("%s has the offsets %v", dirs[0], got)
			}
		}
		metadata := filepath.Join(c.configured[0].path, evidence.MetadataDir)
		if got, _ := recordsIn(metadata); len(got) != len(c.metadataRecords()) || !raw.Exists(metadata+"/quorum-state") {
			c.Errorf("%s has the offsets %v, or no quorum-state", metadata, got)
		}
	})
}

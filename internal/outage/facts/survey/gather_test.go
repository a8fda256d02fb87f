package survey

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
)

// groups lists each partition with the brokers of its copies. A backup is b, and a missing directory has a "?".
func groups(c *Cluster) string {
	var all []string
	for _, p := range c.Partitions {
		var group strings.Builder
		for _, r := range p.Replicas {
			switch {
			case r.Backup:
				group.WriteString("b")
			case len(r.Segments) == 0:
				group.WriteString(text.Int(r.Node) + "?")
			default:
				group.WriteString(text.Int(r.Node))
			}
		}
		all = append(all, strings.TrimPrefix(p.Name.Topic, "__cluster_")+":"+group.String())
	}
	return strings.Join(all, " ")
}

func inCluster(node int, id string) step {
	return appendTo(fmt.Sprint(node, "/meta.properties"), "cluster.id="+id+"\n")
}

func TestWhichDirectoriesAreOnePartition(t *testing.T) {
	checkExamples(t, groups, []example{
		{"two brokers", "a a", nil, "t:01"},
		{"another topic id", "a a", after(withID("1/t-0", otherID)), "t:0 t:1"},
		{"the first has no topic id", "a a", after(remove("0/t-0/partition.metadata")), "t:01"},
		{"the second has no topic id", "a a", after(remove("1/t-0/partition.metadata")), "t:01"},
		{"two clusters", "a a", after(inCluster(0, "a"), inCluster(1, "b")), "t:0 t:1"},
		{"the first broker is unknown", "a a", after(remove("0/meta.properties")), "t:-1 t:1"},
		{"the second broker is unknown", "a a", after(remove("1/meta.properties")), "t:0 t:-1"},
		{"broker 0 comes second", "a a", after(only("1"), digested("0")), "t:10"},
		{"a broker's own digest", "a", after(digested("0"), only("0")), "t:0"},
		{"a move between disks", "a", after(copyDir("0/t-0", marked("0", "future"))), "t:00"},
		{"a deleted directory", "a a", after(copyDir("1/t-0", marked("1", "delete")), remove("1/t-0"), remove("1/*-checkpoint")), "t:0 t:"},
		{"the metadata log comes first", "a", after(kraft(0, 0), copyDir("0/t-0", "0/A-0")), "metadata:0 A: t:0"},
	})
}

func TestWhereMissingPartitionsBelong(t *testing.T) {
	checkRule(t, brokerDisk.takesPartitions, brokerDisk{given: 2, used: true}, []row[brokerDisk, bool]{
		{"one of two used disks", nil, false},
		{"the only disk", func(d *brokerDisk) { d.given = 1 }, true},
		{"a new disk", func(d *brokerDisk) { d.used = false }, true},
		{"--fill", func(d *brokerDisk) { d.filled = true }, true},
		{"a metadata.log.dir", func(d *brokerDisk) { *d = brokerDisk{onlyMetadata: true} }, false},
	})
	checkRule(t, brokerDisk.mayBeElsewhere, brokerDisk{given: 1, registered: 2}, []row[brokerDisk, bool]{
		{"one of two disks was given", nil, true},
		{"both were", func(d *brokerDisk) { d.given = 2 }, false},
		{"the other one is gone for good", func(d *brokerDisk) { d.filled = true }, false},
	})
}

func fill(s *site) { s.Fill = []string{s.at("0")} }

// onOtherDisk puts t-0 on a second disk of broker 0, which isn't given.
var onOtherDisk = together(kraft(0, 0), register(0, 0, 1), format("0", 0, 1), remove("0/t-0"),
	write("0/"+watermarks, "0\n0\n"), write("0/"+recoveryPoints, "0\n0\n"))

func TestTheMetadataShowsMissingPartitions(t *testing.T) {
	checkExamples(t, groups, []example{
		{"a replaced disk", "a a", after(kraft(1, 1), replaceDisk(0)), "metadata:1 t:10?"},
		{"a disk that wasn't given", "a", after(onOtherDisk), "metadata:0"},
		{"--fill without --config", "a", after(onOtherDisk, fill), "metadata:0"},
		{"--config without --fill", "a", after(onOtherDisk, configure(asBroker)), "metadata:0"},
		{"both", "a", after(onOtherDisk, fill, configure(asBroker)), "metadata:0 t:0?"},
		{"only one directory was named", "a", after(kraft(0, 0), remove("0/t-0"), remove("0/*-checkpoint"), only("0"+metadataDir)), "metadata:0"},
	})
}

func TestAControllerNeedsItsMetadataLog(t *testing.T) {
	lost := together(kraft(1, 1), voters(1, 0, 2), remove("0"+metadataDir))
	twoDisks := together(format("new", 0, 1), only("0", "new", "1"))
	checkExamples(t, groups, []example{
		{"one disk", "a a", after(lost), "metadata:10? t:01"},
		{"two disks, and either may have had it", "a a", after(lost, twoDisks), "metadata:1 t:01"},
		{"--config shows which", "a a", after(lost, twoDisks, configure(asBoth+"log.dirs=~/0,~/new")), "metadata:10? t:01"},
	})
}

func TestPrefer(t *testing.T) {
	preferred := func(c *Cluster) string { return text.Int(drawnPartition(c).Preferred.Node) }
	checkExamples(t, preferred, []example{
		{"a replica", "a a", after(prefer("1/t-0")), "1"},
		{"the same one twice", "a a", after(prefer("1/t-0"), prefer("1/t-0")), "1"},
		{"two replicas", "a a", after(prefer("0/t-0"), prefer("1/t-0")), "error"},
		{"no partition", "a", after(prefer("0")), "error"},
		{"a replica in a digest", "a a", after(digested("1"), func(s *site) { s.Prefer = []string{"1:t-0"} }), "1"},
		{"a spare", "a", after(copyDir("0/t-0", "0/t-0.bak"), prefer("0/t-0.bak")), "-1"},
		{"beside a deleted directory", "a a", after(copyDir("0/t-0", marked("0", "delete")), remove("0/t-0"), prefer("1/t-0")), "1"},
	})
}

func TestAPredictedProblemIsAddedOnceWithItsFile(t *testing.T) {
	s := newSite(t, "a|b")
	r := s.partition().OnBroker(0)
	older, newest := s.at(logAt(0, 0)), s.at(logAt(0, 1))
	r.Findings = []*finding.Finding{
		{File: newest, Code: finding.BatchCRCMismatch, Severity: finding.Error},
		{File: newest, Code: finding.OffsetNotIncreasing, Severity: finding.Info},
	}
	r.findingsByFile = nil
	for _, file := range []string{r.Path, r.Path, older} {
		r.addPredicted(&finding.Finding{File: file, Code: finding.OffsetNotIncreasing, Severity: finding.Error})
	}
	if len(r.Findings) != 4 || len(r.About(newest)) != 3 || len(r.About(older)) != 1 {
		t.Errorf("%+v", r.Findings)
	}
}

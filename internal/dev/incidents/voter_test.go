//go:build kafka && unix

package incidents

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/finding"
)

// TestNewDiskOfAVoter replaces the disk of one of three nodes of a dynamic quorum. After the
// steps that explain prints, the node has the cluster's records, and votes again.
func TestNewDiskOfAVoter(t *testing.T) {
	k, p := oracle.Open(t), &page{t: t, dir: t.TempDir()}
	up := k.ClusterUp(oracle.BrokerOpts{
		Format: true, Quorum: true, Dynamic: true,
		Create: []oracle.Topic{{Name: "known", Partitions: 1, Replicas: 3}}, Produce: records("known", 1),
	}, filepath.Join(p.dir, "a"), filepath.Join(p.dir, "b"), filepath.Join(p.dir, "c"))
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	directoryID := func() string { return p.find(p.shell("cat c/meta.properties"), `directory\.id=(\S+)`) }
	oldID := directoryID()

	up.StopNode(2)
	p.shell("rm -r c && mkdir c && cp " + up.Config(2) + " server.properties")
	p.find(p.shell("kafsck status --format json --config server.properties"), "("+string(finding.LogDirUnformatted)+")")

	format := p.explained(finding.LogDirUnformatted, `(kafka-storage\.sh format [^,]*),`)
	format = strings.Replace(format, " ID", " "+p.find(p.shell("cat a/meta.properties"), `cluster\.id=(\S+)`), 1)
	flag := p.explained(finding.LogDirUnformatted, `has no controller\.quorum\.voters, add (--[a-z-]+)`)
	if forRefusal := p.find(p.shell(format+" 2>&1 | kafsck explain -"), `existing cluster, add (--[a-z-]+)`); forRefusal != flag {
		t.Errorf("explain says %s for the finding, and %s when the tool refuses", flag, forRefusal)
	}
	p.shell(format + " " + flag)
	ask, then := p.question(p.shell("kafsck status --config server.properties"))
	p.line(then, `(kafsck status .*)`)
	p.shell(strings.Replace(ask, "HOST:PORT", up.Address(), 1))
	p.mayStart("--config server.properties --leaders topics.txt")
	up.StartNode(2) // it is in sync, so it has found the quorum of the others

	quorum := "kafka-metadata-quorum.sh --bootstrap-server " + up.Address()
	remove := p.explained(finding.LogDirUnformatted, `kafka-metadata-quorum\.sh (\S+) with its id and its old directory id`)
	add := p.explained(finding.LogDirUnformatted, `and then run (\S+) on this node`)
	p.shell(quorum + " " + remove + " --controller-id 3 --controller-directory-id " + oldID)
	p.shell(quorum + " --command-config server.properties " + add)
	voters := p.find(p.shell(quorum+" describe --status"), `CurrentVoters: (.*) CurrentObservers:`)
	if !strings.Contains(voters, directoryID()) || strings.Contains(voters, oldID) {
		t.Errorf("the voters are %s", voters)
	}
}

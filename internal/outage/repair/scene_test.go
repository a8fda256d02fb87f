package repair

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/terminal"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/disk/statefile/described"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file sets up the situations in which the tests make a plan. outline_test.go checks the plan.

// scene is a drawn cluster, with what the operator gives on the command line. Broker n has the log
// dir "n", and all paths in a test are relative to the directory above the log dirs.
type scene struct {
	*testCluster
	options Options
	opening store.Options
	// paths are those on the command line.
	paths []string
	// assumed changes the survey's result, for facts that a drawing can't produce.
	assumed []func(*survey.Cluster)

	// What the metadata logs say, with KRaft.
	state    cluster.Partition
	voters   []int32
	settings []cluster.Record
}

const (
	metadataLog    = "/" + evidence.MetadataDir
	watermarks     = "/replication-offset-checkpoint"
	recoveryPoints = "/recovery-point-offset-checkpoint"
	logStarts      = "/log-start-offset-checkpoint"
	cleanerOffsets = "/cleaner-offset-checkpoint"
	leaderEpochs   = "/t-0/leader-epoch-checkpoint"
	garbage        = "garbage!garbage!garbage!"
)

// Rows of kafka-topics.sh --describe while broker 0 is down.
const (
	ledByOther  = "Topic: t Partition: 0 Leader: 1 Replicas: 0,1 Isr: 1 Elr: LastKnownElr:\n"
	stillInSync = "Topic: t Partition: 0 Leader: 1 Replicas: 0,1 Isr: 0,1 Elr: LastKnownElr:\n"
	offline     = "Topic: t Partition: 0 Leader: none Replicas: 0,1 Isr: 0 Elr: LastKnownElr:\n"
	otherTopic  = "Topic: u Partition: 0 Leader: 1 Replicas: 0,1 Isr: 1 Elr: LastKnownElr:\n"
	otherBroker = "Topic: u Partition: 0 Leader: 1 Replicas: 1 Isr: 1 Elr: LastKnownElr:\n"
	unclean     = "Topic: t PartitionCount: 1 ReplicationFactor: 2 Configs: unclean.leader.election.enable=true\n"
)

// zooKeeper returns crashed brokers whose files don't show who has replicas or who may lead.
func zooKeeper(t *testing.T, pictures ...string) *scene {
	s := &scene{testCluster: newCluster(t, pictures...)}
	s.paths = slices.Clone(s.Dirs)
	s.opening.ConfigDirs = true
	return s.free(1 << 40)
}

// kraft returns crashed brokers that are all in sync. Their controller is node 9, which isn't given.
func kraft(t *testing.T, pictures ...string) *scene {
	s := zooKeeper(t, pictures...)
	for node := range s.Dirs {
		s.write(fmt.Sprint(node, "/meta.properties"), fmt.Sprintf("version=1\nnode.id=%d\ncluster.id=MkU3OEVBNTcwNTJENDM2Qk\n", node))
		s.state.Replicas = append(s.state.Replicas, int32(node))
	}
	s.voters = []int32{9}
	return s.inSync(s.state.Replicas...)
}

// inSync sets the ISR, whose first member was the leader.
func (s *scene) inSync(nodes ...int32) *scene {
	s.state.ISR = nodes
	s.state.Leader = nodes[0]
	return s.writeMetadata()
}

func (s *scene) controllers(nodes ...int32) *scene {
	s.voters = nodes
	return s.writeMetadata()
}

func (s *scene) setting(name, value string) *scene {
	s.settings = append(s.settings, cluster.TopicConfigRecord("t", name, value))
	return s.writeMetadata()
}

func (s *scene) tiered() *scene { return s.setting("remote.storage.enable", "true") }

// metadataRecords returns the feature level, one record for each broker, and then the topic.
func (s *scene) metadataRecords() []cluster.Record {
	records := []cluster.Record{cluster.FeatureRecord("metadata.version", 14)}
	for _, node := range s.state.Replicas {
		registration := message.Named(message.Metadata(), "RegisterBrokerRecord").New(0)
		registration.Get("brokerId").Int = int64(node)
		records = append(records, registration)
	}
	id := drawn.Partition("").TopicID
	records = append(records, cluster.TopicRecord("t", id), cluster.PartitionRecord(id, 0, &s.state))
	return append(records, s.settings...)
}

func (s *scene) writeMetadata() *scene {
	for node := range s.Dirs {
		s.metadataOf(node, s.metadataRecords()...)
	}
	return s
}

func (s *scene) metadataOf(node int, records ...cluster.Record) *scene {
	segment := batchtest.NewSegment(0)
	for i := range records {
		record := batchtest.Record{Value: topics.AppendFramed(nil, &records[i])}
		segment.Add(batchtest.NewBatch(int64(i), 1000, record).WithEpoch(1))
	}
	log := batchtest.Partition{Topic: logdir.MetadataTopic, TopicID: [16]byte{15: 1}, Segments: []*batchtest.Segment{segment}}
	s.remove(fmt.Sprint(node, metadataLog))
	_, err := log.Write(s.Dirs[node])
	s.Must(err)
	return s.remembersLeader(node, -1, 1)
}

// remembersLeader writes the quorum-state of a node.
func (s *scene) remembersLeader(node, leader, epoch int) *scene {
	state := string(statefile.AppendFirstQuorumState(nil, s.voters))
	state = strings.Replace(state, `-1,"leaderEpoch":0`, fmt.Sprintf(`%d,"leaderEpoch":%d`, leader, epoch), 1)
	return s.write(fmt.Sprint(node, metadataLog, "/quorum-state"), state)
}

// segmentFile returns the path of a file in a broker's t-0.
func segmentFile(node int, base int64, extension string) string {
	return fmt.Sprint(node, "/t-0/", batchtest.FileName(base, extension))
}

func metadataSegment(node int) string {
	return fmt.Sprint(node, metadataLog, "/", batchtest.FileName(0, ".log"))
}

func (s *scene) at(path string) string { return filepath.Join(s.Root, path) }

func (s *scene) content(path string) string { return string(s.Read(s.at(path))) }

func (s *scene) exists(path string) bool {
	_, err := os.Stat(s.at(path))
	return err == nil
}

func (s *scene) write(path, content string) *scene {
	s.Must(os.MkdirAll(filepath.Dir(s.at(path)), 0o755))
	s.Must(os.WriteFile(s.at(path), []byte(content), 0o644))
	return s
}

func (s *scene) remove(patterns ...string) *scene {
	for _, pattern := range patterns {
		paths, err := filepath.Glob(s.at(pattern))
		s.Must(err)
		for _, path := range paths {
			s.Must(os.RemoveAll(path))
		}
	}
	return s
}

func (s *scene) rename(from, to string) *scene {
	s.Must(os.Rename(s.at(from), s.at(to)))
	return s
}

func (s *scene) copyDir(from, to string) *scene {
	s.Must(os.CopyFS(s.at(to), os.DirFS(s.at(from))))
	return s
}

// zero overwrites batches of t-0 with zeros.
func (s *scene) zero(node int, offsets ...int64) *scene {
	for _, offset := range offsets {
		s.Zero(node, offset)
	}
	return s
}

// zeroMetadata damages the second batch of the metadata log.
func (s *scene) zeroMetadata(nodes ...int) *scene {
	for _, node := range nodes {
		data := s.Read(s.at(metadataSegment(node)))
		clear(data[105:135])
		s.write(metadataSegment(node), string(data))
	}
	return s
}

// tear appends the beginning of a batch to a segment, as a crash does.
func (s *scene) tear(path string) *scene {
	return s.write(path, s.content(path)+s.content(path)[:30])
}

func (s *scene) badIndex(node int, base int64) *scene {
	return s.write(segmentFile(node, base, ".index"), garbage)
}

// entry returns a checkpoint that has this offset for t-0.
func entry(offset int64) string { return fmt.Sprintf("0\n1\nt 0 %d\n", offset) }

func (s *scene) cleanShutdown(node int) *scene {
	return s.write(fmt.Sprint(node, "/.kafka_cleanshutdown"), markerWithEpoch)
}

// newDisk leaves only the meta.properties of a log dir.
func (s *scene) newDisk(node int) *scene { return s.remove(fmt.Sprint(node, "/[^m]*")) }

func (s *scene) running(node int) *scene {
	locktest.Hold(s.T, s.Dirs[node])
	return s
}

// free gives all disks so many free bytes.
func (s *scene) free(bytes int64) *scene {
	return s.disk("", logdir.Space{Free: bytes})
}

// disk puts a directory on a file system of its own.
func (s *scene) disk(dir string, space logdir.Space) *scene {
	space.ID = "disk " + dir
	space.Size = 1 << 41
	space.Block = 4096
	others := s.opening.Space
	s.opening.Space = func(path string) (logdir.Space, error) {
		if dir == "" || strings.HasPrefix(path, s.at(dir)) {
			return space, nil
		}
		return others(path)
	}
	return s
}

func (s *scene) readOnly(dir string) *scene {
	return s.disk(dir, logdir.Space{ReadOnly: true, Free: 1 << 40})
}

// only gives just these paths on the command line.
func (s *scene) only(paths ...string) *scene {
	s.paths = nil
	for _, path := range paths {
		s.paths = append(s.paths, s.at(path))
	}
	return s
}

func (s *scene) leaveOut(path string) {
	s.paths = slices.DeleteFunc(s.paths, func(given string) bool { return given == path })
}

// digest gives a broker's digest in place of its log dir.
func (s *scene) digest(node int) *scene {
	summary, err := survey.Inventory(s.Context(), storetest.Open(s.T, s.Dirs[node]))
	s.Must(err)
	s.options.Remote = append(s.options.Remote, summary)
	s.leaveOut(s.Dirs[node])
	return s
}

// from gives a directory with --from, and no longer as a log dir.
func (s *scene) from(path string) *scene {
	s.options.From = append(s.options.From, s.at(path))
	s.leaveOut(s.at(path))
	return s
}

func (s *scene) prefer(node int) *scene {
	s.options.Prefer = []string{s.Replica(node)}
	return s
}

func (s *scene) acceptLoss() *scene {
	s.options.AcceptLoss = []string{"t-0"}
	return s
}

func (s *scene) catchUp() *scene {
	s.options.CatchUp = []string{"t-0"}
	return s
}

func (s *scene) fill(node int) *scene {
	s.options.Fill = append(s.options.Fill, s.Dirs[node])
	return s
}

// leaders gives --leaders. It adds the summary lines unless the output has one.
func (s *scene) leaders(output string) *scene {
	if !strings.Contains(output, "PartitionCount") {
		output = terminal.WithSummaries(output)
	}
	var err error
	s.options.Leaders, err = described.Read(strings.NewReader(output))
	s.Must(err)
	s.options.LeadersFile = s.at("saved-leaders")
	s.opening.Leaders = s.options.Leaders
	return s
}

// quorum gives --quorum, in which the controllers 1 and 2 are running without controller 0.
func (s *scene) quorum() *scene {
	var err error
	s.options.Quorum, err = described.ReadQuorum(strings.NewReader(`NodeId LogEndOffset Lag LastFetchTimestamp LastCaughtUpTimestamp Status
1 9000 0 4000000060000 4000000060000 Leader
0 8880 120 4000000000000 4000000000000 Follower
2 9000 0 4000000059900 4000000059900 Follower
`))
	s.Must(err)
	s.options.QuorumFile = s.at("saved-quorum")
	return s
}

// config gives --config, with these settings and the log dir of broker 0.
func (s *scene) config(settings ...string) *scene {
	s.opening.Config = s.at("config")
	return s.write("config", "log.dirs="+filepath.ToSlash(s.Dirs[0])+"\n"+strings.Join(settings, "\n"))
}

// assume changes what the survey has found about a broker's t-0.
func (s *scene) assume(node int32, change func(*survey.Replica)) *scene {
	s.assumed = append(s.assumed, func(c *survey.Cluster) {
		change(c.Partitions[len(c.Partitions)-1].OnBroker(node))
	})
	return s
}

// found adds a finding to a broker's t-0.
func (s *scene) found(node int32, code finding.Code, file string) *scene {
	return s.assume(node, func(r *survey.Replica) {
		r.Findings = append(r.Findings, new(finding.At(code, s.at(file))))
	})
}

func (s *scene) malformed(node int32) *scene {
	return s.found(node, finding.RecordUndecodable, segmentFile(int(node), 0, ".log"))
}

func (s *scene) unloadable(node int32) *scene {
	return s.found(node, finding.CoordinatorFails, segmentFile(int(node), 0, ".log"))
}

func (s *scene) keepsDeleted(node int32) *scene {
	return s.assume(node, func(r *survey.Replica) { r.KeepsDeleted = true })
}

func (s *scene) open() *store.Store {
	s.Helper()
	return storetest.With(s.T, s.opening, s.paths...)
}

// plan plans after a full read.
func (s *scene) plan() outline {
	s.Helper()
	surveyed, err := survey.Read(clock.WithoutSleep(s.Context()), s.open(), s.options.forSurvey(), facts.Options{Depth: facts.Full})
	s.Must(err)
	for _, change := range s.assumed {
		change(surveyed)
	}
	plan, err := makePlan(s.Context(), surveyed, s.options)
	s.Must(err)
	s.Must(errors.Join(plan.Unread...))
	return outline{plan, s}
}

// plans checks the outline of the plan.
func (s *scene) plans(want ...string) outline {
	s.Helper()
	return s.plan().is(want...)
}

// repair applies the plan, and returns what was done.
func (s *scene) repair() outline {
	s.Helper()
	applied := applyAsPreviewed(s.Context(), s.T, s.open, s.options)
	s.Must(errors.Join(applied.Unread...))
	repairtest.Equal(s.T, "steps in vain", len(applied.InVain), 0)
	return outline{applied.Plan, s}
}

// withSecondPartition copies t-0 to t-1 on each KRaft broker. The checkpoints get no entry for it.
func (s *scene) withSecondPartition() *scene {
	for node := range s.Dirs {
		s.copyDir(fmt.Sprint(node, "/t-0"), fmt.Sprint(node, "/t-1"))
	}
	s.settings = append(s.settings, cluster.PartitionRecord(drawn.Partition("").TopicID, 1, &s.state))
	return s.writeMetadata()
}

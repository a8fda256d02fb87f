package facts

import (
	"os"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichReplicaNeedsANewerRelease(t *testing.T) {
	expect := rule(t, (*scene).NeedsNewerRelease)
	expect("an ordinary one", false)
	expect("without a prediction", false, notPredicted)
	expect("startup would lose batches", true, func(s *scene) { s.Prediction.FormatTooNew = true })
	expect("the check has seen one", true, has(finding.ReleaseMismatch), func(s *scene) { s.fault.Internal.TooNew = true })
}

func TestWhatSeveralLogDirsHaveInCommon(t *testing.T) {
	type summary struct {
		dirs           int
		broker         int32
		clean, running bool
	}
	add := func(dir batchtest.LogDir) step {
		return func(s *scene) {
			path := t.TempDir()
			dir.ClusterID = s.LogDir.clusterID()
			dir.DirectoryID = [16]byte{8}
			must(t, dir.Write(path))
			s.report.store = storetest.Open(t, path)
			s.report.dirOf(s.report.store.Dirs()[0], path)
		}
	}
	folder := func(path string) step { return func(s *scene) { s.report.dirOf(nil, path) } }
	wasClean := func(s *scene) { s.report.Clean = true }
	expect := rule(t, func(s *scene) summary {
		return summary{len(s.report.Dirs), s.report.BrokerID, s.report.Clean, s.report.BrokerRunning}
	})
	expect("only the second is clean", summary{dirs: 2}, add(batchtest.LogDir{Clean: true}))
	expect("only the first is running", summary{dirs: 2, running: true}, running, add(batchtest.LogDir{}))
	expect("another broker", summary{dirs: 2, broker: -1}, add(batchtest.LogDir{NodeID: 1}))
	expect("a new disk", summary{dirs: 2, clean: true}, wasClean, add(batchtest.LogDir{Files: map[string][]byte{".lock": nil}}))
	expect("two folders", summary{dirs: 3, broker: -1}, folder("a"), folder("b"), folder("a"))
}

func TestWhichDirectoryHasCopies(t *testing.T) {
	bare := func(s *scene) {
		s.LogDir.Evidence.Listing = &logdir.Dir{Partitions: s.LogDir.Evidence.Listing.Partitions}
	}
	expect := rule(t, func(s *scene) bool { return hasCopies(s.LogDir.Evidence.Listing, s.LogDir.Evidence) })
	expect("a broker's", false)
	expect("no log dir", true, func(s *scene) { s.LogDir.Evidence.Listing = nil })
	expect("nothing but partitions", true, bare)
	expect("not even those", false, bare, func(s *scene) { s.LogDir.Evidence.Listing.Partitions = nil })
	expect("it has a configuration", false, bare, func(s *scene) { s.LogDir.Evidence.Broker.Config = &statefile.ServerProperties{} })

	expect = rule(t, func(s *scene) bool { return s.report.OnlyCopies() }, copied)
	expect("only copies", true)
	expect("a broker too", false, peer(1))
	expect("nothing", false, func(s *scene) { s.report.Dirs = nil })
}

// onlyForMetadata gives the broker a configuration whose log.dirs lacks this directory.
func onlyForMetadata(s *scene) {
	broker := &s.LogDir.Evidence.Broker
	broker.Mode = evidence.KRaft
	broker.Config = &statefile.ServerProperties{}
	broker.HasAllDirsFromConfig = true
}

func TestWhichLogDirNeedsNoShutdownMarker(t *testing.T) {
	lock := func(e *logdir.Entry) step { return func(s *scene) { s.LogDir.Evidence.Listing.Lock = e } }
	expect := rule(t, func(s *scene) bool { return needsNoShutdownMarker(s.LogDir.Evidence.Listing, s.LogDir.Evidence) }, lock(nil))
	expect("a broker's", false)
	expect("a controller's", true, onlyForMetadata)
	expect("a crashed controller's", false, onlyForMetadata, lock(&logdir.Entry{}))
}

func TestWhenAnUnknownDirectoryStopsTheBroker(t *testing.T) {
	type result struct {
		refuses  bool
		problems int
	}
	unknown := func(s *scene) { s.LogDir.Evidence.Listing.UnknownDirs = []logdir.Entry{{Path: "backup"}} }
	aboutIt := func(s *scene) { s.fault.File = "backup" }
	expect := rule(t, func(s *scene) result {
		s.report.addDir(&checks.Surveyed{Dir: s.LogDir.Evidence.Listing, Findings: s.Findings})
		return result{s.LogDir.Refusal != nil, len(s.report.Problems)}
	})
	expect("among partitions", result{true, 1}, unknown, has(finding.FileName), aboutIt)
	expect("where none are loaded", result{}, unknown, onlyForMetadata)
	expect("meta.properties is damaged too", result{true, 0}, unknown, onlyForMetadata, func(s *scene) { s.LogDir.Evidence.MetaProperties = nil })
	expect("a newer broker may accept it", result{}, unknown, has(finding.Unsupported), aboutIt)
	expect("another file is unsupported", result{true, 0}, unknown, has(finding.Unsupported))
	expect("there is only that file", result{}, has(finding.Unsupported))
	expect("a missing partition is reported elsewhere", result{}, has(finding.RecordsMissing))
}

func TestAQuickCheckOmitsOnlyTheHarmlessEndsOfACrash(t *testing.T) {
	expect := rule(t, func(s *scene) bool {
		s.report.add(s.Replica)
		return s.Problem() == nil
	})
	expect("a torn end", true, has(finding.LogTornTail), cutOff)
	expect("it stays", false, has(finding.LogTornTail))
	expect("in a copy", false, has(finding.LogTornTail), cutOff, copied)
	expect("a full check", false, has(finding.LogTornTail), cutOff, checkedInFull)
	expect("other harmless damage", false, has(finding.BatchCRCMismatch), cutOff)
}

func secondLogDir(s *scene) {
	broker := &s.LogDir.Evidence.Broker
	broker.Dirs = append(broker.Dirs, replicaWith(s.t).LogDir.Evidence.Listing)
}

func TestWhichPlaceOfAPartitionIsAnObjection(t *testing.T) {
	expect := rule(t, func(s *scene) (got Objection) {
		s.report.checkPlace(s.Replica)
		for _, o := range s.report.Objections {
			got = Objection{Precondition: o.Precondition, Refutes: o.Refutes}
		}
		return got
	})
	none := Objection{}
	expect("one log dir", none)
	expect("one of two", none, secondLogDir)
	expect("a deleted one", none, secondLogDir, onlyForMetadata, beingDeleted)
	expect("the metadata log", none, secondLogDir, onlyForMetadata, ofMetadata)
	expect("in metadata.log.dir", Objection{Precondition: finding.NeedsAllPartitions}, secondLogDir, onlyForMetadata)
	expect("on a controller", none, onlyForMetadata)
}

func knownTopic(s *scene) { s.State.Topic = &cluster.Topic{Name: "t", ID: cluster.UUID{1}} }

func TestWhichLogDirHasRecords(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return s.LogDir.HasRecords() })
	expect("a topic", true)
	expect("only metadata", false, ofMetadata)
	expect("a missing directory", false, absent)
}

func TestWhichDirectoryHasExisted(t *testing.T) {
	expect := rule(t, (*scene).existed, absent, func(s *scene) { s.Findings = nil })
	expect("nothing shows it", false)
	expect("it can't be listed", true, func(s *scene) { s.Err = os.ErrPermission })
}

func TestWhichBrokerIsUnseen(t *testing.T) {
	expect := rule(t, func(s *scene) bool {
		topic := &cluster.Topic{Partitions: map[int32]*cluster.Partition{0: {Replicas: []int32{0, 1}}}}
		s.State.TopicID = cluster.UUID{1}
		s.LogDir.Evidence.Cluster.Topics[s.State.TopicID] = topic
		s.report.add(s.Replica)
		return slices.Contains(s.report.Unseen(), 1)
	}, inCluster(2))
	expect("the partition", true)
	expect("a deleted one", false, beingDeleted)
	expect("a digest shows the other", false, func(s *scene) { s.report.Digested = []int32{1} })
}

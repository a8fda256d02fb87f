//go:build kafka && unix

package incidents

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// tieredCluster has three brokers with two disks each. Most damage is on broker 2, which then leads the partition.
type tieredCluster struct {
	pair
	k         *oracle.Client
	opts      oracle.BrokerOpts
	ledger    *oracle.Ledger
	placement oracle.Placement
	// uploaded has the checksums of all logs that the remote store has had.
	uploaded map[remoteLog]bool
	// hiddenEntries are the remote records that the operator has given up in the topic hidden.
	hiddenEntries []oracle.Entry
	// carriedOut has the kinds of the steps that were applied, and of the decisions that were answered.
	carriedOut map[string]bool
}

type remoteLog struct {
	topic string
	base  int64
	sum   [sha256.Size]byte
}

const uploadsTopic = "__remote_log_metadata"

// Every kind of repair runs on tiered topics. Each topic has its own damage, so that a few restarts are enough.
func TestRepairsOfTieredTopics(t *testing.T) {
	for _, release := range []string{"3.9.1", oracle.KafkaVersion()} {
		t.Run(release, func(t *testing.T) {
			c := startTiered(t, release)
			for _, phase := range []struct {
				name  string
				carry func()
			}{
				{"one broker is stopped", c.oneBrokerStops},
				{"all brokers crash", c.allBrokersCrash},
				{"a disk is replaced", c.replaceDisk},
				{"the repaired segments are uploaded", c.uploadRepaired},
				{"all metadata is lost", c.loseMetadata},
				{"the remote store has lost nothing", c.checkRemoteStore},
				{"the log starts are lost", c.loseLogStarts},
			} {
				began := time.Now()
				c.noteUploads()
				phase.carry()
				t.Logf("%s: %v", phase.name, time.Since(began).Round(time.Second))
			}
			c.checkEveryKindRan()
		})
	}
}

func startTiered(t *testing.T, release string) *tieredCluster {
	c := &tieredCluster{k: oracle.Open(t), uploaded: map[remoteLog]bool{}, carriedOut: map[string]bool{}}
	c.page = &page{t: t, dir: t.TempDir()}
	t.Setenv("PATH", c.k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))
	c.opts = oracle.BrokerOpts{Release: release, RemoteStore: t.TempDir(), Properties: map[string]string{
		"rlmm.config.remote.log.metadata.topic.num.partitions": "1",
		"transaction.state.log.num.partitions":                 "1",
		"auto.leader.rebalance.enable":                         "false",
	}}
	first := c.opts
	first.Format = true
	c.Cluster = c.k.ClusterUp(first, c.roots()...)
	c.placement = oracle.Placement{corruptWhenUploaded: {2}, corruptInCache: {2}, salvaged: {2}, onAnotherMachine: {2, 3}}
	for _, fault := range slices.Concat(faultsOfOneBroker, faultsAfterACrash) {
		c.placement[fault.topic] = fault.brokers
	}
	c.ledger = c.FillTiered(c.placement)
	// The coordinator's log can show how a transaction ended. Without it, the operator has to decide.
	c.Move("__transaction_state", 3, 1)
	return c
}

// disks returns the log dirs of some brokers.
func (c *tieredCluster) disks(brokers ...int) (dirs []string) {
	for _, broker := range brokers {
		dirs = append(dirs, filepath.Join(c.dir, fmt.Sprint(broker, "a")), filepath.Join(c.dir, fmt.Sprint(broker, "b")))
	}
	return dirs
}

// roots returns the log.dirs of each broker.
func (c *tieredCluster) roots() (roots []string) {
	for broker := 1; broker <= 3; broker++ {
		roots = append(roots, strings.Join(c.disks(broker), ","))
	}
	return roots
}

func (c *tieredCluster) paths(brokers ...int) string { return strings.Join(c.disks(brokers...), " ") }

// stopBroker2 stops that broker while the others run, and returns the arguments for kafsck.
func (c *tieredCluster) stopBroker2() string {
	c.StopNode(harmedNode)
	c.awaitFenced(2)
	c.shell("kafka-topics.sh --bootstrap-server " + c.Address() + " --describe > topics.txt")
	return "--leaders topics.txt --config " + c.Config(harmedNode)
}

// consume lets the repaired replicas lead, and checks what consumers get from them.
func (c *tieredCluster) consume(topics ...string) {
	c.t.Helper()
	c.AwaitInSync()
	c.MoveAll(c.placement)
	c.writeAndCheck(1, topics)
}

// writeAndCheck reads after the uploads, so that none is under way when the next incident begins.
func (c *tieredCluster) writeAndCheck(rounds int, topics []string) {
	c.t.Helper()
	c.ledger.Write(rounds, topics...)
	c.AwaitTiering(topics...)
	for _, difference := range c.ledger.Differences(topics...) {
		c.t.Error(difference)
	}
}

func (c *tieredCluster) oneBrokerStops() {
	// After one more round, no transaction is open where the uploads end.
	c.ledger.Write(1, withoutDirectory)
	c.AwaitTiering(withoutDirectory)
	c.Configure(eligible, "min.insync.replicas", "2")
	mendStore := c.uploadCorruptIndex()

	args := c.stopBroker2()
	c.emptyIndexCache(args, mendStore)
	c.salvage()
	foreign := filepath.Join(c.disks(2)[1], "backup")
	c.shell("mkdir " + foreign)
	if os.Getuid() == 0 { // as if the broker had run as this user, and root had restored a partition
		c.shell("chown -R 4321:4321 " + c.paths(2) + " && chown -R 0:0 " + c.replica(2, corruptInCache).dir)
	}
	steps := c.repairAll(faultsOfOneBroker, args)
	c.expectStep(steps, planned.MoveAway, foreign)
	c.mayStart(args)
	if os.Getuid() == 0 {
		c.shell("chown -R 0:0 " + c.paths(2))
	}

	c.LaunchNode(harmedNode)
	c.consume(append(topicsOf(faultsOfOneBroker), corruptWhenUploaded, corruptInCache, salvaged)...)
	c.Configure(eligible, "min.insync.replicas", "1")
}

// uploadCorruptIndex damages a .txnindex in the remote store, and lets the broker cache it. It returns a function that
// follows the advice for that.
func (c *tieredCluster) uploadCorruptIndex() (mendStore func()) {
	const firstOffsetField = 10
	index := c.Uploads(corruptWhenUploaded)[1].Stem + ".txnindex"
	original := read(c.t, index)
	corrupt := bytes.Clone(original)
	corrupt[firstOffsetField+2] ^= 1
	write(c.t, index, corrupt)
	harm := c.ledger.Differences(corruptWhenUploaded, corruptInCache)
	if len(harm) != 1 || !strings.HasPrefix(harm[0], corruptWhenUploaded+", read_committed") {
		c.t.Fatalf("consumers should get aborted records of one topic: %q", harm)
	}
	return func() {
		c.shell("cp -R " + filepath.Dir(index) + " FOLDER")
		c.follow(c.shell(c.explained(finding.RemoteIndexCached, `(kafsck sanity-check FOLDER)`)+" 2>&1"), "OUT", "indexes")
		c.shell("cp indexes/FOLDER/* " + filepath.Dir(index))
		if !bytes.Equal(read(c.t, index), original) {
			c.t.Error("the new .txnindex isn't the one that the broker wrote")
		}
	}
}

// emptyIndexCache follows the advice for the cached copy of that index, and for an index that is only damaged in the cache.
func (c *tieredCluster) emptyIndexCache(args string, mendStore func()) {
	cached := func(upload oracle.Upload, suffix string) string {
		_, id, _ := strings.Cut(filepath.Base(upload.Stem), "-")
		return fmt.Sprint(upload.Base, "_", id, suffix)
	}
	cache := filepath.Join(c.disks(2)[0], "remote-log-index-cache")
	names := []string{cached(c.Uploads(corruptInCache)[2], ".index"), cached(c.Uploads(corruptWhenUploaded)[1], ".txnindex")}
	write(c.t, filepath.Join(cache, names[0]), []byte(garbage))
	findings := c.shell("kafsck sanity-check --format json " + c.paths(2))
	for _, name := range names {
		c.find(findings, `("code":"`+string(finding.RemoteIndexCached)+`"[^}]*`+name+`)`)
	}
	c.find(c.shell("kafsck status "+args), `(start\? no)`)
	mendStore()
	directory := c.explained(finding.RemoteIndexCached, `stop the broker, and delete the files in ([a-z-]+)`)
	c.shell("rm " + filepath.Join(c.disks(2)[0], directory) + "/*")
}

// salvage replaces a replica by the result of salvage, which is the way out if repair refuses a log.
func (c *tieredCluster) salvage() {
	r := c.replica(2, salvaged).keepOnlyActive().flipBit(inActive)
	printed := c.shell("kafsck salvage --heal --out-dir salvaged --for " + filepath.Dir(r.dir) + " " + r.dir + " 2>&1")
	c.shell(strings.ReplaceAll(c.find(printed, `(mkdir /.*?) 5\. Run`), `\ `, ""))
}

func (c *tieredCluster) allBrokersCrash() {
	c.Kill()
	c.repairWithDigests()

	controllerLog := newest(c.t, filepath.Join(c.disks(1)[0], "__cluster_metadata-0"))
	metadata := read(c.t, controllerLog)
	clear(metadata[len(metadata)/2:][:512])
	write(c.t, controllerLog, metadata)
	c.loseLastUploadRecord()
	uploads := c.replica(2, uploadsTopic).zero(0)
	c.overwriteLogStarts()
	c.formatAnew(c.disks(1)[1], "AAAAAAAAQQCAAAAAAAAB0w")

	args := "--config " + c.Config(0) + " " + c.paths(1, 2, 3) // it shows that the new disk is one of broker 1's two
	steps := c.repairAll(faultsAfterACrash, "--catch-up "+lagging+"-0 --accept-loss "+uploadsTopic+"-0 "+args)
	c.expectStep(steps, planned.RestoreMetadata, filepath.Dir(controllerLog))
	c.expectStep(steps, planned.WriteLog, uploads.dir)
	c.expectStep(steps, planned.WriteCheckpoint, filepath.Join(c.disks(2)[0], "log-start-offset-checkpoint"))
	c.mayStart(args)

	c.restart()
	c.AwaitLeadersOnNewDisk(1)
	c.consume(append(topicsOf(faultsAfterACrash), onAnotherMachine)...)
}

// loseLastUploadRecord tears the last batch of __remote_log_metadata on every replica, after the high watermark has passed it.
// The brokers only use remote storage again if the repair ends that log in a record. The segment is then uploaded once more.
func (c *tieredCluster) loseLastUploadRecord() {
	for broker := 1; broker <= 3; broker++ {
		c.replica(broker, uploadsTopic).tearLastBatch()
	}
}

func (c *tieredCluster) restart() {
	opts := c.opts
	opts.Topics = []string{lagging} // the ledger reads the others faster
	c.Cluster = c.k.ClusterUp(opts, c.roots()...)
	c.ledger.Cluster = c.Cluster
}

// loseMetadata takes the topics' configs away. Only the log dirs then show which topics are tiered.
func (c *tieredCluster) loseMetadata() {
	c.Kill()
	c.shell("rm -r ?a/__cluster_metadata-0")
	printed := c.shell(fmt.Sprintf("kafsck rebuild-metadata --out-dir metadata --kafka-version %s --config %s %s", c.opts.Release, c.Config(0), c.paths(1, 2, 3)))
	install, whenRunning, needsFeatures := strings.Cut(printed, "When all nodes are running")
	c.follow(install)
	c.restart()
	if needsFeatures {
		c.follow(whenRunning, "HOST:PORT", c.Address())
	}
	c.AwaitInSync()
	c.ledger.Check(c.placement.Topics()...)
}

// repairWithDigests repairs a replica as if each broker had its own machine.
func (c *tieredCluster) repairWithDigests() {
	r := c.replica(2, onAnotherMachine).zero(inUploaded)
	for broker := 1; broker <= 3; broker++ {
		c.shell(fmt.Sprintf("kafsck scrub --quiet --digest %d.kfd %s", broker, c.paths(broker)))
	}
	only := "--topic " + onAnotherMachine + " "
	onBroker3 := "kafsck repair " + only + c.paths(3) + " 1.kfd 2.kfd"
	if asked := c.runRepair(onBroker3).decisions; len(asked) != 1 || asked[0].Kind != decision.Elsewhere {
		c.t.Fatalf("broker 3 should wait for broker 2: %+v", asked)
	}
	fetch := tieredFault{topic: onAnotherMachine, asks: decision.Fetch, choice: "repair with the copies"}
	c.expectStep(c.answer([]tieredFault{fetch}, only+c.paths(2)+" 1.kfd 3.kfd"), planned.WriteLog, r.dir)
	c.shell("kafsck scrub --quiet --digest 2.kfd " + c.paths(2))
	c.carriedOut[string(decision.Elsewhere)] = len(c.runRepair(onBroker3).decisions) == 0
}

// replaceDisk replaces the disk of broker 2 that has the list of the uploads. Only the remote store then has the leader
// epochs of the topics whose only replica was on that disk.
func (c *tieredCluster) replaceDisk() {
	args := c.stopBroker2()
	disk := filepath.Dir(c.replica(2, uploadsTopic).dir)
	var faults []tieredFault
	var topics []string
	for topic, brokers := range c.placement {
		if filepath.Dir(c.replica(2, topic).dir) != disk || topic == hidden {
			continue
		}
		topics = append(topics, topic)
		if len(brokers) == 1 {
			faults = append(faults, tieredFault{topic: topic, choice: downloadIt, loses: true})
		}
	}
	c.formatAnew(disk, "AAAAAAAAQQCAAAAAAAAB1w")
	c.answer(faults, args)
	c.mayStart(args)
	aborts := c.abortCommands(disk, topicsOf(faults))
	c.LaunchNode(harmedNode)
	c.AwaitLeadersOnNewDisk(2)
	for _, command := range aborts {
		c.shell(strings.ReplaceAll(command, "HOST:PORT", c.Address()))
	}
	c.consume(topics...)
}

// abortCommands follows the advice for the transactions that are open at the end of a download, and notes in the ledger
// that they will be aborted. Their markers were lost with the only replica, so the operator aborts them whatever the
// coordinators' logs on the other brokers show. kafsck can't know that, and leaves the command out of its JSON.
func (c *tieredCluster) abortCommands(disk string, topics []string) (commands []string) {
	type transaction struct {
		Partition, State string
		FirstOffset      int64
		Coordinator      struct{ WillEnd bool }
	}
	for line := range strings.Lines(c.shell("kafsck transactions --format json --topic " + strings.Join(topics, ",") + " " + disk)) {
		open := decode[transaction](c, line)
		if open.State != "open" || open.Coordinator.WillEnd {
			continue
		}
		const abort = "kafka-transactions.sh --bootstrap-server HOST:PORT abort --topic %s --partition 0 --start-offset %d"
		commands = append(commands, fmt.Sprintf(abort, topicOf(open.Partition), open.FirstOffset))
		entries := c.ledger.Entries[topicOf(open.Partition)]
		for i, e := range entries {
			if e.Offset >= open.FirstOffset && e.Kind == oracle.Committed {
				entries[i].Kind = oracle.Aborted
			}
		}
	}
	return commands
}

// uploadRepaired writes so much that all repaired segments leave the disks. Consumers then depend on the indexes that
// kafsck has built, and get the records again that an accepted loss has hidden.
func (c *tieredCluster) uploadRepaired() {
	c.ledger.Entries[hidden] = slices.SortedFunc(slices.Values(append(c.ledger.Entries[hidden], c.hiddenEntries...)),
		func(a, b oracle.Entry) int { return cmp.Compare(a.Offset, b.Offset) })
	c.writeAndCheck(7, c.placement.Topics())
}

// remoteLogs returns the logs in the remote store.
func (c *tieredCluster) remoteLogs() map[remoteLog]bool {
	logs := map[remoteLog]bool{}
	for topic := range c.placement {
		for _, upload := range c.Uploads(topic) {
			logs[remoteLog{topic, upload.Base, sha256.Sum256(upload.Log)}] = true
		}
	}
	return logs
}

func (c *tieredCluster) noteUploads() { maps.Copy(c.uploaded, c.remoteLogs()) }

// checkRemoteStore makes sure that the task which deletes remote segments has had its turn on every partition. It gives
// up the first segment, and then the second: when that is gone too, the task has finished at least one run.
func (c *tieredCluster) checkRemoteStore() {
	c.compareStore(0)
	var logStart int64
	for range 2 {
		logStart = c.Uploads(lagging)[1].Base // the same in all topics
		logStarts := map[string]int64{}
		for topic := range c.placement {
			logStarts[topic] = logStart
		}
		c.DeleteRecords(logStarts)
		for topic := range c.placement {
			oracle.Wait(c.t, "Kafka deletes the oldest segment of "+topic, func() bool { return c.Uploads(topic)[0].Base >= logStart })
		}
	}
	c.compareStore(logStart)
}

// loseLogStarts deletes the first records of a remote segment, and then loses the only checkpoints that show it. The records must
// stay deleted, and the other remote records must stay.
func (c *tieredCluster) loseLogStarts() {
	segmentStart := c.Uploads(salvaged)[0].Base
	logStart := segmentStart + 3
	c.DeleteRecords(map[string]int64{salvaged: logStart})
	args := c.stopBroker2()
	c.overwriteLogStarts()
	c.answer(nil, args)
	c.mayStart(args)
	c.LaunchNode(harmedNode)
	c.AwaitInSync()
	if got := c.LogStart(salvaged); got != logStart {
		c.t.Errorf("the log starts at %d instead of %d", got, logStart)
	}
	c.compareStore(segmentStart)
}

func (c *tieredCluster) overwriteLogStarts() {
	for _, disk := range c.disks(2) {
		write(c.t, filepath.Join(disk, "log-start-offset-checkpoint"), []byte(garbage))
	}
}

func (c *tieredCluster) compareStore(logStart int64) {
	now := c.remoteLogs()
	for log := range c.uploaded {
		if log.base >= logStart && !now[log] {
			c.t.Errorf("the remote store has lost segment %d of %s", log.base, log.topic)
		}
	}
}

// checkEveryKindRan compares the steps and decisions of the test with all that the source code declares.
func (c *tieredCluster) checkEveryKindRan() {
	excused := map[string]string{
		string(decision.Compaction):  "Kafka doesn't allow a compacted topic to be tiered",
		string(decision.Running):     "the answer is to stop the broker",
		string(decision.Metadata):    "the answers are to give more log dirs, or to use rebuild-metadata, which the test runs",
		string(decision.Manual):      "repair has no step for it, and emptyIndexCache follows the advice that is specific to tiering",
		string(decision.Repeated):    "its answer changes no offset, so remote storage plays no part",
		string(decision.Displaced):   "the answer is salvage, which the test runs",
		string(decision.CheckFailed): "the answers are --prefer and salvage, which the test runs",
	}
	if os.Getuid() != 0 {
		excused[string(planned.Chown)] = "only root can give files to another user"
	}
	if strings.HasPrefix(c.opts.Release, "3.") || strings.HasPrefix(c.opts.Release, "4.0.") {
		excused[string(planned.LeaveELR)] = "this release has no eligible leader replicas by default"
	}
	kinds := slices.Concat(constantsOf(c.t, "planned", "StepKind"), constantsOf(c.t, "decision", "Kind"))
	for _, kind := range kinds {
		if !c.carriedOut[kind] && excused[kind] == "" {
			c.t.Errorf("no tiered topic has had a repair of the kind %s", kind)
		}
	}
}

// constantsOf returns the values of the string constants of a type in a subpackage of repair.
func constantsOf(t *testing.T, subpackage, typeName string) (values []string) {
	files, _ := filepath.Glob(filepath.Join("..", "..", "outage", "repair", subpackage, "*.go"))
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			spec, isValue := node.(*ast.ValueSpec)
			if !isValue || fmt.Sprint(spec.Type) != typeName || len(spec.Values) == 0 {
				continue
			}
			if literal, isLiteral := spec.Values[0].(*ast.BasicLit); isLiteral {
				value, _ := strconv.Unquote(literal.Value)
				values = append(values, value)
			}
		}
	}
	if values == nil {
		t.Fatalf("package %s has no constants of the type %s", subpackage, typeName)
	}
	return values
}

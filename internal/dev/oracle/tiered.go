//go:build kafka || recipes

package oracle

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
)

// tieredProperties make a broker upload closed segments to a directory, and delete their local copies, within a second.
func tieredProperties(store string) map[string]string {
	return map[string]string{
		"remote.log.storage.system.enable":                     "true",
		"remote.log.storage.manager.class.name":                "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
		"remote.log.storage.manager.impl.prefix":               "rsm.config.",
		"rsm.config.dir":                                       store,
		"rsm.config.delete.on.close":                           "false",
		"remote.log.metadata.manager.listener.name":            "PLAINTEXT",
		"remote.log.metadata.manager.impl.prefix":              "rlmm.config.",
		"rlmm.config.remote.log.metadata.topic.num.partitions": "2",
		"rlmm.config.remote.log.metadata.topic.min.isr":        "1",
		// By default, a broker stops for good if the others haven't come up two minutes after it.
		"rlmm.config.remote.log.metadata.initialization.retry.max.timeout.ms": strconv.FormatInt(Patience.Milliseconds(), 10),
		"remote.log.manager.task.interval.ms":                                 "500",
		"log.initial.task.delay.ms":                                           "100",
		"log.retention.check.interval.ms":                                     "500",
		"log.segment.delete.delay.ms":                                         "0",
	}
}

// withLocalTieredStorage adds the jar with that class, which belongs to Kafka's tests.
func (h harness) withLocalTieredStorage(version string) (harness, error) {
	v, err := kafkaversion.Parse(version)
	if err != nil {
		return harness{}, fmt.Errorf("oracle: %w", err)
	}
	classifier := "test-fixtures"
	if v.Before(4, 4) {
		classifier = "test"
	}
	root, err := cacheRoot()
	if err != nil {
		return harness{}, err
	}
	name := fmt.Sprintf("kafka-storage-%s-%s.jar", version, classifier)
	jar := filepath.Join(root, name)
	h.classpath += string(os.PathListSeparator) + jar
	unlock, err := lock(jar + ".lock")
	if err != nil {
		return harness{}, err
	}
	defer unlock()
	if _, err := os.Stat(jar); err == nil {
		return h, nil
	}
	mvn, err := tool("mvn")
	if err != nil {
		return harness{}, err
	}
	tmp, err := os.MkdirTemp(root, "download-")
	if err != nil {
		return harness{}, fmt.Errorf("oracle: %w", err)
	}
	defer os.RemoveAll(tmp)
	cmd := exec.Command(mvn, "-q", "-B", "-Dstyle.color=never", "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy",
		"-Dartifact=org.apache.kafka:kafka-storage:"+version+":jar:"+classifier, "-DoutputDirectory="+tmp)
	cmd.Dir = tmp
	if out, err := cmd.CombinedOutput(); err != nil {
		return harness{}, fmt.Errorf("oracle: mvn could not get %s: %w\n%s\n%s", name, err, tail(out, 4000), needs)
	}
	return h, os.Rename(filepath.Join(tmp, name), jar)
}

// The sizes of a tiered topic. A segment has about six batches of a Ledger, and a broker keeps four or five segments.
const (
	tieredSegmentBytes = 4000
	localBytes         = 12000
)

// TieredConfig returns the configuration of a topic with small segments, of which only the newest stay on the brokers.
func (cl *Cluster) TieredConfig() map[string]string {
	cl.tb.Helper()
	v, err := kafkaversion.Parse(cl.options[0].release())
	if err != nil {
		cl.tb.Fatal(err)
	}
	segmentBytes := "internal.segment.bytes"
	if v.Before(4, 1) {
		segmentBytes = "segment.bytes"
	}
	return map[string]string{
		"remote.storage.enable": "true",
		"local.retention.bytes": strconv.Itoa(localBytes),
		"index.interval.bytes":  "500",
		segmentBytes:            strconv.Itoa(tieredSegmentBytes),
	}
}

// FillTiered creates tiered topics, and fills them under two leaders, the first of which wrote only offsets
// that are no longer local. It returns when the brokers have nothing left to upload or delete.
func (cl *Cluster) FillTiered(placement Placement) *Ledger {
	cl.tb.Helper()
	// The other leader is another replica, or a broker that has the topic only for that time.
	otherLeader := Placement{}
	for topic, replicas := range placement {
		otherLeader[topic] = slices.Concat(replicas[1:], replicas[:1])
		if len(replicas) == 1 {
			otherLeader[topic] = []int32{replicas[0]%int32(len(cl.nodes)) + 1, replicas[0]}
		}
	}
	topics := placement.Topics()
	ledger := cl.NewLedger()
	cl.CreateOn(otherLeader, cl.TieredConfig())
	ledger.Write(1, topics...) // less than a segment, which both leaders could upload
	cl.MoveAll(placement)
	ledger.Write(14, topics...)
	cl.AwaitTiering(topics...)
	return ledger
}

// AwaitTiering returns when all closed segments of partition 0 of the topics are uploaded, and local retention has
// nothing more to delete on the running brokers.
func (cl *Cluster) AwaitTiering(topics ...string) {
	cl.tb.Helper()
	for _, topic := range topics {
		Wait(cl.tb, topic+" is uploaded, and its local copies are deleted", func() bool {
			uploads, logs := cl.Uploads(topic), cl.localLogs(topic)
			// A follower may roll at other offsets than the leader, so only one replica has to fit.
			isUploaded := func(l localLog) bool { return uploads != nil && l.activeBase <= uploads[len(uploads)-1].End }
			return slices.ContainsFunc(logs, isUploaded) && !slices.ContainsFunc(logs, localLog.hasMoreToDelete)
		})
	}
}

// localLog describes the segments of a replica.
type localLog struct {
	activeBase      int64
	bytesAfterFirst int64
	isDeleting      bool
}

func (l localLog) hasMoreToDelete() bool { return l.isDeleting || l.bytesAfterFirst >= localBytes }

// localLogs returns the replicas of partition 0 of a topic on the running brokers.
func (cl *Cluster) localLogs(topic string) (logs []localLog) {
	for _, b := range cl.nodes {
		for dir := range strings.SplitSeq(b.root, ",") {
			if files, err := os.ReadDir(filepath.Join(dir, topic+"-0")); err == nil && b.running() {
				logs = append(logs, localLogOf(files))
			}
		}
	}
	return logs
}

func localLogOf(files []os.DirEntry) (l localLog) {
	isFirst := true
	for _, file := range files {
		info, err := file.Info()
		if err != nil || strings.HasSuffix(file.Name(), ".deleted") {
			return localLog{isDeleting: true}
		}
		base, err := strconv.ParseInt(strings.TrimSuffix(file.Name(), ".log"), 10, 64)
		if err != nil {
			continue
		}
		if !isFirst {
			l.bytesAfterFirst += info.Size()
		}
		l.activeBase = base
		isFirst = false
	}
	return l
}

// Upload is a segment in the remote store.
type Upload struct {
	// Base is its first offset, and End the one after its last.
	Base, End int64
	// Stem is the path of its objects without their suffix, such as .log.
	Stem string
	Log  []byte
}

// Uploads reads the remote segments of partition 0 of a topic, and sorts them by their end.
func (cl *Cluster) Uploads(topic string) (uploads []Upload) {
	cl.tb.Helper()
	// The offset index is the last object that every upload writes.
	indexes, err := filepath.Glob(filepath.Join(cl.options[0].RemoteStore, "*", topic+"-0-*", "*.index"))
	if err != nil {
		cl.tb.Fatal(err)
	}
	for _, index := range indexes {
		digits, _, _ := strings.Cut(filepath.Base(index), "-")
		u := Upload{Stem: strings.TrimSuffix(index, ".index")}
		if u.Base, err = strconv.ParseInt(digits, 10, 64); err != nil {
			cl.tb.Fatal(err)
		}
		if u.Log, err = os.ReadFile(u.Stem + ".log"); err == nil { // Kafka may be deleting it
			u.End = endOffset(u.Log)
			uploads = append(uploads, u)
		}
	}
	slices.SortFunc(uploads, func(a, b Upload) int { return cmp.Compare(a.End, b.End) })
	return uploads
}

// endOffset returns the offset after the last batch of an intact log.
func endOffset(log []byte) (end int64) {
	const lengthField, afterLength, lastOffsetDeltaField = 8, 12, 23
	for len(log) > 0 {
		end = int64(binary.BigEndian.Uint64(log)) + int64(binary.BigEndian.Uint32(log[lastOffsetDeltaField:])) + 1
		log = log[afterLength+binary.BigEndian.Uint32(log[lengthField:]):]
	}
	return end
}

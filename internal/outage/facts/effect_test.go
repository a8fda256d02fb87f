package facts

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichBrokersStartWithAnUnwritablePartitionDirectory(t *testing.T) {
	for _, c := range []struct {
		mode          evidence.Mode
		release       kafkaversion.Version
		clean, starts bool
	}{
		{evidence.ZooKeeper, kafkaversion.Version{2, 8}, true, false},
		{evidence.ZooKeeper, kafkaversion.Version{3, 8, 1}, true, false},
		{evidence.ZooKeeper, kafkaversion.Version{3, 9}, true, true},
		{evidence.ZooKeeper, kafkaversion.Version{3, 9}, false, false},
		{evidence.KRaft, kafkaversion.Version{3, 9}, true, false},
		{evidence.KRaft, kafkaversion.Version{4, 4}, true, false},
	} {
		files := &evidence.Dir{Broker: evidence.Broker{Mode: c.mode, Release: c.release}}
		r := &Replica{Path: "orders-0", LogDir: &LogDir{Clean: c.clean, Evidence: files}}
		if got := r.onlyWrittenAfterStartup(&finding.Finding{File: r.Path}); got != c.starts {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

// effectOf names what startup does about a problem, which may be nil.
func effectOf(p *Problem) string {
	switch {
	case p == nil:
		return "none"
	case p.FailsStartup:
		return "fails"
	case p.Harmless:
		return "harmless"
	case p.Lost && p.TruncatedAtStartup:
		return "truncated"
	case p.Lost:
		return "lost"
	}
	return "stays"
}

func TestTheEffectOfAFaultInALogDir(t *testing.T) {
	for name, c := range map[string]struct {
		code     finding.Code
		severity finding.Severity
		file     string
		mode     evidence.Mode
		want     string
	}{
		"a note":                        {finding.FileLeftover, finding.Info, "other", evidence.KRaft, "none"},
		"a note about a refused file":   {finding.FileLeftover, finding.Info, "refused", evidence.KRaft, "fails"},
		"a wrong node id":               {finding.NodeIDMismatch, finding.Error, "other", evidence.KRaft, "fails"},
		"a missing log dir":             {finding.LogDirMissing, finding.Error, "other", evidence.KRaft, "lost"},
		"ZooKeeper's files under KRaft": {finding.ModeMismatch, finding.Error, "other", evidence.KRaft, "lost"},
		"KRaft's files under ZooKeeper": {finding.ModeMismatch, finding.Error, "other", evidence.ZooKeeper, "fails"},
	} {
		d := &LogDir{Refusal: &startup.Failure{File: "refused"}, Evidence: &evidence.Dir{Broker: evidence.Broker{Mode: c.mode}}}
		if got := effectOf(d.problemOf(&finding.Finding{Code: c.code, Severity: c.severity, File: c.file})); got != c.want {
			t.Errorf("%s: got %s", name, got)
		}
	}
}

func TestTheEffectOfAFaultInAReplica(t *testing.T) {
	type change = func(*Replica, *finding.Finding)
	endsAt := func(offset int64) change { return func(_ *Replica, f *finding.Finding) { f.LastOffset = offset } }
	unpredicted := func(r *Replica, _ *finding.Finding) { r.Prediction = nil }
	metadata := func(r *Replica, _ *finding.Finding) { r.Name.Topic = "__cluster_metadata" }
	clean := func(r *Replica, _ *finding.Finding) { r.LogDir.Clean, r.Prediction.Options.Clean = true, true }
	warning := func(_ *Replica, f *finding.Finding) { f.Severity = finding.Warning }
	ofTopic := func(name string) change {
		return func(r *Replica, _ *finding.Finding) { r.State.Topic = &cluster.Topic{Name: name} }
	}
	in := func(base int64, suffix string) change {
		return func(r *Replica, f *finding.Finding) { f.File = filepath.Join(r.Path, batchtest.FileName(base, suffix)) }
	}
	cutTo := func(size, position int64) change {
		return func(r *Replica, f *finding.Finding) {
			r.decisions = map[string]*startup.Decision{f.File: {SizeBefore: 100, SizeAfter: size}}
			f.Position = position
		}
	}
	snapshots := func(r *Replica, f *finding.Finding) { r.Partition.KRaftSnapshots = []logdir.Entry{{Path: f.File}} }
	also := func(code finding.Code, severity finding.Severity) change {
		return func(r *Replica, _ *finding.Finding) {
			r.Findings = []*finding.Finding{{Code: code, Severity: severity}}
		}
	}
	for name, c := range map[string]struct {
		code    finding.Code
		changes []change
		want    string
	}{
		"a gap":                                  {finding.RecordsMissing, []change{endsAt(1)}, "stays"},
		"a lost end":                             {finding.RecordsMissing, []change{endsAt(2)}, "truncated"},
		"a gap without a prediction":             {finding.RecordsMissing, []change{endsAt(1), unpredicted}, "stays"},
		"a lost end without a prediction":        {finding.RecordsMissing, []change{endsAt(2), unpredicted}, "truncated"},
		"a lost end after damage":                {finding.RecordsMissing, []change{endsAt(2), also(finding.BatchCRCMismatch, finding.Error)}, "lost"},
		"a lost end after a note":                {finding.RecordsMissing, []change{endsAt(2), also(finding.LogZeroTail, finding.Info)}, "truncated"},
		"a lost end and a wrong index":           {finding.RecordsMissing, []change{endsAt(2), also(finding.IndexOffsetMismatch, finding.Error)}, "truncated"},
		"a stray partition":                      {finding.PartitionStray, nil, "lost"},
		"an unknown topic id":                    {finding.TopicIDMismatch, nil, "stays"},
		"another id of the same topic":           {finding.TopicIDMismatch, []change{ofTopic("t")}, "stays"},
		"the id of another topic":                {finding.TopicIDMismatch, []change{ofTopic("u")}, "fails"},
		"an undecodable record":                  {finding.RecordUndecodable, nil, "stays"},
		"an undecodable metadata record":         {finding.RecordUndecodable, []change{metadata}, "fails"},
		"a wrong name in the metadata log":       {finding.FileName, []change{metadata}, "fails"},
		"the newest KRaft snapshot":              {finding.KRaftCheckpointMalformed, []change{snapshots}, "fails"},
		"an older KRaft snapshot":                {finding.KRaftCheckpointMalformed, []change{snapshots, in(0, ".checkpoint")}, "harmless"},
		"a KRaft snapshot that isn't listed":     {finding.KRaftCheckpointMalformed, []change{metadata}, "harmless"},
		"a log of another user":                  {finding.OwnerMismatch, []change{clean, in(0, ".log")}, "fails"},
		"the user is uncertain":                  {finding.OwnerMismatch, []change{warning}, "stays"},
		"the active time index of another user":  {finding.OwnerMismatch, []change{clean, in(1, ".timeindex")}, "fails"},
		"damage that is cut off":                 {finding.BatchCRCMismatch, []change{cutTo(50, 50)}, "harmless"},
		"damage before the cut":                  {finding.BatchCRCMismatch, []change{cutTo(50, 49)}, "stays"},
		"damage without a cut":                   {finding.BatchCRCMismatch, []change{cutTo(100, 100)}, "stays"},
		"an index that is recovered":             {finding.IndexOffsetMismatch, []change{in(1, ".index")}, "harmless"},
		"an index that happens to be rebuilt":    {finding.IndexOffsetMismatch, []change{clean, in(1, ".index")}, "harmless"},
		"a .txnindex that is recovered":          {finding.TxnIndexMismatch, []change{in(1, ".txnindex")}, "harmless"},
		"a .txnindex that happens to be rebuilt": {finding.TxnIndexMismatch, []change{clean, in(1, ".txnindex")}, "stays"},
	} {
		t.Run(name, func(t *testing.T) {
			r := replicaWith(t, segmentAt(0, 1), segmentAt(1, 1))
			f := finding.At(c.code, r.Partition.Newest().Log.Path)
			f.Severity = finding.Error
			for _, change := range c.changes {
				change(r, &f)
			}
			if got := effectOf(r.problemOf(&f)); got != c.want {
				t.Errorf("got %s", got)
			}
		})
	}
}

// segmentAt returns a segment with one record.
func segmentAt(offset, timestamp int64) *batchtest.Segment {
	return batchtest.NewSegment(offset, batchtest.NewBatch(offset, timestamp, batchtest.KV("k", "v")))
}

func TestWhichProblemsOnlyThePredictionShows(t *testing.T) {
	type change = func(*Replica)
	intact := startup.Loss{Bytes: 1, Records: 1, IntactBatches: 1, IntactRecords: 1}
	damaged := startup.Loss{Bytes: 1, Records: 1}
	cuts := func(reason finding.Code, loss startup.Loss) change {
		return func(r *Replica) {
			r.Prediction.Decisions = []startup.Decision{{Reason: string(reason), Lost: loss}}
			r.Prediction.Lost = loss
		}
	}
	truncates := cuts(finding.BatchCRCMismatch, intact)
	belowStart := cuts(finding.CheckpointOffsetOutOfRange, intact)
	pastEnd := func(r *Replica) { r.Prediction.PastEnd = intact }
	clean := func(r *Replica) { r.Prediction.Options.Clean = true }
	startsAt := func(offset int64) change { return func(r *Replica) { r.Prediction.Options.LogStart = offset } }
	metadata := func(r *Replica) { r.Name.Topic = "__cluster_metadata" }
	snapshotAt := func(offset int64) change {
		return func(r *Replica) {
			r.Partition.KRaftSnapshots = make([]logdir.Entry, 1)
			r.Partition.KRaftSnapshots[0].ParsedName.BaseOffset = offset
		}
	}
	zooKeeper := func(r *Replica) { r.LogDir.Evidence.Broker.Mode = evidence.ZooKeeper }
	for name, c := range map[string]struct {
		changes []change
		want    string
	}{
		"a torn batch":                       {[]change{cuts(finding.LogTornTail, damaged)}, ""},
		"bytes without records":              {[]change{cuts(finding.BatchCRCMismatch, startup.Loss{Bytes: 1})}, ""},
		"a damaged last batch":               {[]change{cuts(finding.BatchCRCMismatch, damaged)}, "batch-crc-mismatch stays"},
		"intact records after a torn batch":  {[]change{cuts(finding.LogTornTail, intact), clean, zooKeeper}, "log-torn-tail truncated"},
		"a running broker":                   {[]change{truncates, func(r *Replica) { r.LogDir.Evidence.BrokerRunning = true }}, ""},
		"a deleted partition":                {[]change{truncates, func(r *Replica) { r.Name.Marker = logdir.Delete }}, ""},
		"metadata that a snapshot has":       {[]change{truncates, metadata, snapshotAt(1)}, "batch-crc-mismatch harmless"},
		"metadata after the snapshot":        {[]change{truncates, metadata, snapshotAt(0)}, "batch-crc-mismatch truncated"},
		"metadata without a snapshot":        {[]change{truncates, metadata}, "batch-crc-mismatch truncated"},
		"metadata under ZooKeeper":           {[]change{truncates, metadata, zooKeeper}, ""},
		"the index ends below the log start": {[]change{belowStart, clean, startsAt(1)}, "index-offset-mismatch truncated"},
		"the log does":                       {[]change{belowStart, clean, startsAt(2)}, "checkpoint-offset-out-of-range truncated"},
		"the recovered log does":             {[]change{belowStart, startsAt(1)}, "checkpoint-offset-out-of-range truncated"},
		"records past the recovered end":     {[]change{pastEnd}, "offset-not-increasing lost"},
		"records past the indexed end":       {[]change{pastEnd, clean}, "index-offset-mismatch lost"},
	} {
		r := replicaWith(t, segmentAt(0, 1))
		for _, change := range c.changes {
			change(r)
		}
		got := ""
		for _, p := range r.Problems() {
			got += string(p.Code) + " " + effectOf(p)
		}
		if got != c.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestWhichReplicaShowsItsTransactions(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Replica)
		want   bool
	}{
		"a damaged log":              {func(r *Replica) { r.worstProblem = &Problem{Code: finding.BatchCRCMismatch} }, false},
		"startup removes the damage": {func(r *Replica) { r.worstProblem = &Problem{Code: finding.BatchCRCMismatch, Harmless: true} }, true},
		"a damaged index":            {func(r *Replica) { r.worstProblem = &Problem{Code: finding.IndexOffsetMismatch} }, true},
		"it becomes stray":           {func(r *Replica) { r.State.StartupAction = evidence.Stray }, false},
		"it is a future replica":     {func(r *Replica) { r.Name.Marker = logdir.Future }, false},
		"its directory is missing":   {func(r *Replica) { r.Partition = nil }, false},
	} {
		r := replicaWith(t, segmentAt(0, 1))
		c.change(r)
		if ahead, _ := furthest([]*Replica{r}); (len(ahead) > 0) != c.want {
			t.Errorf("%s: ahead are %+v", name, ahead)
		}
	}
}

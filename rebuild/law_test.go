package rebuild_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// The law has two halves. After any rebuild, every fetch and every lookup is at least as right as before, or the result has
// named the risk. Likewise, startup keeps every record that it would have kept, or the result says so. And a rebuild repairs
// every wrong file, as far as the log allows. A seed chooses a history, one entry from each of the tables below, and the
// options. Some faults are in the same segment as the loss.

const (
	plainLawSeeds     = 100
	plainEmptiedSeeds = 40
)

func TestARebuildDoesNoHarm(t *testing.T) { tryLaw(t, losses, 0, plainLawSeeds) }

func TestARebuildDoesNoHarmBesideAnEmptiedLog(t *testing.T) {
	tryLaw(t, emptiedLogs, 0, plainEmptiedSeeds)
}

// These days are too rare for the plain seeds. If you change a table, find them again.
func TestARebuildDoesNoHarmOnRareDays(t *testing.T) {
	for name, d := range map[string]*day{
		"an open transaction began in a lost segment":  newDayOf(696, shapes, losses, places, faults),
		"the last remote segment has lost a marker":    newDayOf(2245, shapes, losses, places, faults),
		"compaction has removed a copy's first marker": newDayOf(2937, shapes, losses, places, faults),
		"a recovery would have guessed an abort":       newDayOf(3967, shapes, losses, places, faults),
		"a transaction in doubt began before the copy": newDayOf(4033, shapes, losses, places, faults),
		"an abort began before a missing snapshot":     newDayOf(5220, shapes, losses, places, faults),
		"a transaction ended in the emptied first log": newDayOf(71, shapes, emptiedLogs, places, faults),
		"the emptied newest log had aborts":            newDayOf(46, shapes, emptiedLogs, places, faults),
		"the only proof of an emptied log is damaged":  newDayOf(3913, shapes, emptiedLogs, places, faults),
	} {
		t.Run(name, func(t *testing.T) { d.try(t) })
	}
}

// tryLaw checks the law for a range of seeds. With -v, it says how many of them need each exemption.
func tryLaw(t *testing.T, losses []event, from, to uint64) {
	repaired := 0
	exempted := map[string][]uint64{}
	for seed := from; seed < to; seed++ {
		d := newDayOf(seed, shapes, losses, places, faults)
		t.Run(fmt.Sprintf("%d %s", seed, strings.Join(d.events, ", ")), func(t *testing.T) {
			if d.try(t) {
				repaired++
			}
		})
		for name := range d.exemptions {
			exempted[name] = append(exempted[name], seed)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(exempted)) {
		t.Logf("%d seeds need the exemption %q, such as %d", len(exempted[name]), name, exempted[name][0])
	}
	if repaired == 0 && !fixture.SeedsAreSet() {
		t.Error("no rebuild has removed any harm")
	}
}

// Few days of the law have damage, a missing index and a crash in one segment, so this test only draws such days. It also
// checks that there is no false alarm, and that a refusal knows what Options.Prefix would do.
func TestARebuildSaysWhenStartupDeletesMore(t *testing.T) {
	const seeds = 30
	damage := losses[len(losses)-2:]
	crash := []event{{"a crash at any recovery point", func(d *day) {
		all := d.files.bases(".log")
		d.recoversFrom = all[d.dice.IntN(len(all))]
		d.remove(d.end(), ".snapshot")
	}}}
	indexFaults := slices.DeleteFunc(slices.Clone(faults), func(e event) bool {
		return !strings.Contains(e.name, "beside the loss") && e.name != "no indexes"
	})
	worse := 0
	for seed := range uint64(seeds) {
		d := newDayOf(seed, shapes, damage, crash, indexFaults)
		path := d.place(d, t)
		before := d.harmsNow()
		refused := d.rebuild(t, path, rebuild.Options{OnlyDamaged: true})
		indexed := d.rebuild(t, path, rebuild.Options{OnlyDamaged: true, Prefix: true})
		deletesMore := false
		for h := range d.harmsNow() {
			deletesMore = deletesMore || h.kind == deleted && !before[h]
		}
		if indexed.worsensStartup != deletesMore || refused.prefixDoesHarm != deletesMore || refused.worsensStartup {
			t.Errorf("%d %q: startup deletes more: %t, but the results are %+v and %+v", seed, d.events, deletesMore, refused, indexed)
		}
		if deletesMore {
			worse++
		}
	}
	if worse == 0 || worse == seeds {
		t.Errorf("%d of %d days get worse, so only one outcome is tested", worse, seeds)
	}
}

// day is a replica after something has gone wrong.
type day struct {
	dice *rand.Rand
	replica
	events    []string
	policy    evidence.Policy
	cleanedTo int64
	// elsewhere has the files that consumers depend on, but that the rebuild doesn't see.
	elsewhere files
	place     func(*day, *testing.T) (path string)
	swapped   int64 // the base offset of a segment whose files end in .swap, or −1
	hitAt     int64 // the first offset that is lost or damaged in the segment hit

	lacksRecords bool // some are lost or damaged
	lacksStart   bool // nothing shows which transactions are open where the first segment begins
	spoiled      bool // an index or a snapshot was changed

	exemptions map[string]bool // those without which the day would break the law
}

// exempts records an exemption from the law if it applies. Call it only for a violation.
func (d *day) exempts(name string, applies bool) bool {
	if applies {
		d.exemptions[name] = true
	}
	return applies
}

type event struct {
	name  string
	apply func(*day)
}

var shapes = []event{
	{"complete", func(*day) {}},
	{"compacted", func(d *day) {
		d.cleanedTo = d.history.bases[1+d.dice.IntN(historySegments-1)]
		for d.cleanedTo > d.stable(d.end()) { // the cleaner doesn't pass an open transaction
			d.cleanedTo = d.history.bases[slices.Index(d.history.bases, d.cleanedTo)-1]
		}
		d.files = d.compacted(d.dice, d.cleanedTo)
		d.policy = evidence.PolicyCompact
	}},
	{"expired", func(d *day) {
		d.remove(0, segmentSuffixes...)
		d.start = d.history.bases[1]
		d.files["leader-epoch-checkpoint"] = batchtest.EpochCheckpoint(batchtest.EpochStart{Offset: d.start})
	}},
}

var losses = []event{
	{"no loss", func(*day) {}},
	{"no loss", func(*day) {}},
	{"a lost segment", func(d *day) { d.loseSegment() }},
	{"a lost segment and snapshot", func(d *day) { d.remove(d.loseSegment(), ".snapshot") }},
	{"a cut log", func(d *day) {
		if base, b, ok := d.someBatch(); ok {
			d.set(base, ".log", d.get(base, ".log")[:b.position])
		}
	}},
	{"a torn log", func(d *day) {
		if base, b, ok := d.someBatch(); ok {
			d.set(base, ".log", d.get(base, ".log")[:b.position+30])
		}
	}},
	{"a wrong checksum", func(d *day) {
		if base, b, ok := d.someBatch(); ok {
			d.get(base, ".log")[b.position+17] ^= 1
		}
	}},
}

var emptiedLogs = []event{
	{"an emptied first log", func(d *day) { d.emptyLog(0) }},
	{"an emptied log in the middle", func(d *day) { d.emptyLog(1 + d.dice.IntN(len(d.files.bases(".log"))-2)) }},
	{"an emptied newest log", func(d *day) { d.emptyLog(len(d.files.bases(".log")) - 1) }},
}

var faults = []event{
	{"valid files", func(d *day) { d.spoiled = false }},
	{"no .txnindex", func(d *day) { d.removeAll(".txnindex") }},
	{"no snapshots", func(d *day) { d.removeAll(".snapshot") }},
	{"neither", func(d *day) { d.removeAll(".txnindex", ".snapshot") }},
	{"no indexes", func(d *day) { d.removeAll(".index", ".timeindex", ".txnindex") }},
	{"a shortened .txnindex", func(d *day) { d.changeOne(".txnindex", func(b []byte) []byte { return b[:len(b)-34] }) }},
	{"a .txnindex with zeros", func(d *day) {
		d.changeOne(".txnindex", func(b []byte) []byte { return append(b, make([]byte, 34)...) })
	}},
	{"a flip in a .txnindex", func(d *day) {
		d.changeOne(".txnindex", func(b []byte) []byte {
			b[34*d.dice.IntN(len(b)/34)+9+8*d.dice.IntN(4)] ^= 1 << d.dice.IntN(5) // in the lowest byte of a field
			return b
		})
	}},
	{"flips in the other indexes", func(d *day) {
		d.changeOne(".index", d.flipAnyBit)
		d.changeOne(".timeindex", d.flipAnyBit)
	}},
	{"a flip in the .index beside the loss", func(d *day) { d.changeBesideLoss(".index", d.flipAnyBit) }},
	{"a zeroed .txnindex beside the loss", func(d *day) {
		d.changeBesideLoss(".txnindex", func(b []byte) []byte { return make([]byte, len(b)) })
	}},
	{"no .index files", func(d *day) { d.removeAll(".index") }},
	{"no .index and .timeindex beside the loss", func(d *day) { d.remove(d.hit, ".index", ".timeindex") }},
	{"a stale snapshot", func(d *day) {
		if all := d.files.bases(".snapshot"); len(all) > 2 {
			victim := 2 + d.dice.IntN(len(all)-2)
			d.set(all[victim], ".snapshot", d.get(all[d.dice.IntN(victim)], ".snapshot"))
		}
	}},
}

var places = []event{
	{"a stopped broker", func(*day) {}},
	{"a stopped broker", func(*day) {}},
	{"a crashed broker", func(d *day) {
		all := d.files.bases(".log")
		d.recoversFrom = all[len(all)-1-d.dice.IntN(2)]
		d.remove(d.end(), ".snapshot")
	}},
	{"an interrupted compaction", func(d *day) {
		if d.cleanedTo > 0 {
			d.swapped = 0
		}
	}},
	{"a tiered topic", func(d *day) {
		if d.start == 0 && d.cleanedTo == 0 {
			d.moveTo(d.elsewhere, 0)
		}
	}},
	{"a copy of the last segments", func(d *day) {
		d.leaveOutFirstSegments()
		d.place = (*day).writeCopy
		// Nothing shows whether the cleaner has removed the records of a transaction that began before the copy.
		d.lacksStart = d.policy == evidence.PolicyCompact
	}},
	{"remote segments", func(d *day) {
		d.leaveOutFirstSegments()
		d.place = (*day).writeRemote
		d.isRemote = true
	}},
}

var rebuilds = []rebuild.Options{
	{},
	{OnlyDamaged: true},
	{Prefix: true},
	{Prefix: true, OnlyDamaged: true},
	{Snapshots: true},
	{Snapshots: true, OnlyDamaged: true},
}

func newDayOf(seed uint64, tables ...[]event) *day {
	d := &day{dice: rand.New(rand.NewPCG(seed, 113)), elsewhere: files{}, place: (*day).writeLogDir, swapped: -1, spoiled: true}
	d.hit = -1
	d.exemptions = map[string]bool{}
	d.history = newHistory(d.dice)
	d.files = d.history.files()
	d.recoversFrom = neverEnds
	d.policy = []evidence.Policy{evidence.PolicyUnknown, evidence.PolicyDelete}[d.dice.IntN(2)]
	for _, table := range tables {
		e := table[d.dice.IntN(len(table))]
		e.apply(d)
		d.events = append(d.events, e.name)
	}
	first := d.files.bases(".log")[0]
	if first > d.start && d.get(first, ".snapshot") == nil {
		d.lacksStart = true
	}
	return d
}

// loseSegment removes a segment that is neither the first nor the newest, and returns the base offset of the next one.
func (d *day) loseSegment() (next int64) {
	all := d.files.bases(".log")
	i := 1 + d.dice.IntN(len(all)-2)
	d.remove(all[i], segmentSuffixes...)
	d.remove(all[i], ".snapshot")
	d.lacksRecords = true
	return all[i+1]
}

// emptyLog cuts the log of the nth segment to 0 bytes, unless compaction has left nothing in it.
func (d *day) emptyLog(n int) {
	base := d.files.bases(".log")[n]
	if len(d.log(base)) > 0 {
		d.set(base, ".log", []byte{})
		d.lacksRecords = true
		d.hit = base
		d.hitAt = base
	}
}

// someBatch chooses a batch to lose. It prefers the newest segment, where a loss affects later writes too.
func (d *day) someBatch() (base int64, b stored, ok bool) {
	all := d.files.bases(".log")
	base = all[min(d.dice.IntN(len(all)+2), len(all)-1)]
	log := d.log(base)
	if len(log) == 0 {
		return 0, b, false
	}
	d.lacksRecords = true
	b = log[d.dice.IntN(len(log))]
	d.hit = base
	d.hitAt = b.offset
	return base, b, true
}

func (d *day) flipAnyBit(b []byte) []byte {
	b[d.dice.IntN(len(b))] ^= 1 << d.dice.IntN(8)
	return b
}

func (d *day) changeBesideLoss(suffix string, change func([]byte) []byte) {
	if content := d.get(d.hit, suffix); len(content) > 0 {
		d.set(d.hit, suffix, change(slices.Clone(content)))
	}
}

func (d *day) changeOne(suffix string, change func([]byte) []byte) {
	all := slices.DeleteFunc(d.files.bases(suffix), func(base int64) bool { return len(d.get(base, suffix)) == 0 })
	if len(all) > 0 {
		base := all[d.dice.IntN(len(all))]
		d.set(base, suffix, change(slices.Clone(d.get(base, suffix))))
	}
}

func (d *day) leaveOutFirstSegments() {
	for _, base := range d.files.bases(".log")[:1+d.dice.IntN(2)] {
		d.moveTo(d.elsewhere, base)
	}
	withoutSnapshot := d.dice.IntN(2) == 0
	first := d.files.bases(".log")[0]
	for _, offset := range d.files.bases(".snapshot") {
		if offset < first || offset == first && withoutSnapshot {
			d.elsewhere.set(offset, ".snapshot", d.get(offset, ".snapshot"))
			d.remove(offset, ".snapshot")
		}
	}
}

func writeAll(t *testing.T, dir string, all files) string {
	err := os.MkdirAll(dir, 0o700)
	for name, content := range all {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func (d *day) writeLogDir(t *testing.T) string {
	at := func(offset int64) []byte {
		return batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: offset})
	}
	root := t.TempDir()
	logDir := batchtest.LogDir{NodeID: 1, ClusterID: "cluster", DirectoryID: [16]byte{9, 9}, Clean: d.recoversFrom == neverEnds, Files: files{
		"recovery-point-offset-checkpoint": at(min(d.end(), d.recoversFrom)),
		"replication-offset-checkpoint":    at(d.end()),
	}}
	if d.cleanedTo > 0 {
		logDir.Files["cleaner-offset-checkpoint"] = at(d.cleanedTo)
	}
	if isTiered := len(d.elsewhere) > 0; isTiered {
		logDir.Files["log-start-offset-checkpoint"] = at(0)
		writeAll(t, filepath.Join(root, "remote-log-index-cache"), nil)
	}
	if err := logDir.Write(root); err != nil {
		t.Fatal(err)
	}
	all := maps.Clone(d.files)
	if d.swapped >= 0 { // the segment is still there as it was before the compaction
		old := d.history.files()
		for _, suffix := range segmentSuffixes {
			if content := all.get(d.swapped, suffix); content != nil {
				all.set(d.swapped, suffix+".swap", content)
				all.set(d.swapped, suffix, old.get(d.swapped, suffix))
			}
		}
	}
	return writeAll(t, filepath.Join(root, "t-0"), all)
}

func (d *day) writeCopy(t *testing.T) string {
	all := maps.Clone(d.files)
	delete(all, "leader-epoch-checkpoint")
	return writeAll(t, filepath.Join(t.TempDir(), "t-0"), all)
}

const remoteID = "zWqu3SQhQPOHDUCHHE0koQ"

// writeRemote writes the segments as they are uploaded: each with the snapshot at its end.
func (d *day) writeRemote(t *testing.T) string {
	all := files{}
	for _, s := range d.segments() {
		for _, suffix := range segmentSuffixes {
			if content := d.get(s.base, suffix); content != nil {
				all.set(s.base, "-"+remoteID+suffix, content)
			}
		}
		rolledAt := append(d.history.bases, d.end())[slices.Index(d.history.bases, s.base)+1]
		if snapshot := d.get(rolledAt, ".snapshot"); snapshot != nil {
			all.set(s.base, "-"+remoteID+".snapshot", snapshot)
		}
	}
	d.lacksStart = true
	return writeAll(t, filepath.Join(t.TempDir(), "t-0-"+remoteID), all)
}

func (d *day) harmsNow() map[harm]bool {
	whole := d.replica
	whole.files = maps.Clone(d.elsewhere)
	maps.Copy(whole.files, d.files)
	return whole.harms()
}

// result is what a rebuild has written, and which risks it has named.
type result struct {
	written []string
	unknown []rebuild.UnknownOutcome
	notes   string
	refused []int64 // the base offsets of the segments that have got no .txnindex

	remaining        []finding.Harm
	namedTxnIndexes  []int64 // the base offsets of those that are said to do harm
	preventsRecovery bool
	worsensStartup   bool
	prefixDoesHarm   bool
}

// rebuild runs in place, and takes over the new files. For remote segments, it installs them from an output directory.
func (d *day) rebuild(t *testing.T, path string, o rebuild.Options) (r result) {
	o.InPlace = !d.isRemote
	if !o.InPlace {
		o.OutDir = t.TempDir()
		o.Snapshots = false
	}
	o.Verify = true
	s := d.open(t, path)
	o.Version = s.Version()
	isOfSnapshots := o.Snapshots // their plan comes first, and names the newest log
	for plan, err := range rebuild.In(s, o).All(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		isRefusal := errors.Is(plan.Err, rebuild.ErrDamaged) || errors.Is(plan.Err, rebuild.ErrUnknownTransactions)
		if plan.Err != nil && (!isRefusal || !d.lacksRecords && !d.lacksStart) {
			t.Errorf("%s: %v", describe(o), plan.Err)
		}
		if plan.Err != nil && !isOfSnapshots {
			r.refused = append(r.refused, plan.BaseOffset)
		}
		isOfSnapshots = false
		r.notes += strings.Join(plan.Notes, "\n")
		r.preventsRecovery = r.preventsRecovery || plan.PreventsRecovery
		r.worsensStartup = r.worsensStartup || plan.WorseStartup != nil
		r.prefixDoesHarm = r.prefixDoesHarm || plan.PrefixDoesHarm
		for _, f := range plan.Remaining {
			r.remaining = append(r.remaining, f.Detail.Harms...)
			if filepath.Ext(f.File) == ".txnindex" {
				r.namedTxnIndexes = append(r.namedTxnIndexes, plan.BaseOffset)
			}
		}
		for _, x := range plan.Files {
			if x.Written == "" || x.Kept || x.Identical {
				continue
			}
			content := read(t, x.Written)
			if !o.InPlace {
				writeAll(t, path, files{filepath.Base(x.File): content})
			}
			name := strings.TrimSuffix(strings.Replace(filepath.Base(x.File), "-"+remoteID, "", 1), ".swap")
			d.files[name] = append([]byte{}, content...)
			r.written = append(r.written, name)
			r.unknown = append(r.unknown, x.UnknownOutcomes...)
		}
	}
	return r
}

func (d *day) open(t *testing.T, path string) *store.Store {
	flags := store.TopicFlags{Policy: d.policy, IndexInterval: new(int64(historyInterval))}
	return storetest.With(t, store.Options{TopicFlags: flags}, path)
}

func describe(o rebuild.Options) string {
	return fmt.Sprintf("a rebuild with OnlyDamaged %t, Prefix %t and Snapshots %t", o.OnlyDamaged, o.Prefix, o.Snapshots)
}

// names reports whether the result has warned of a harm. Nothing excuses hiding a record that is committed already, or blocking consumers.
func (r *result) names(h harm, d *day) bool {
	isAfterDamage := strings.Contains(r.notes, "after the damage")
	switch h.kind {
	case shown:
		w := d.batches[h.offset]
		isUnknown := slices.ContainsFunc(r.unknown, func(u rebuild.UnknownOutcome) bool {
			return u.ProducerID == w.producer && u.FirstOffset <= w.offset && w.offset <= u.LastOffset
		})
		first := d.files.bases(".log")[0]
		// A transaction that began elsewhere and is still open has held back the later records too.
		dependsOnElsewhere := d.stable(d.logEnd()) < first
		notesStart := strings.Contains(r.notes, "which transactions were open")
		isElsewhere := h.offset < first && notesStart
		isNamed := isUnknown || isElsewhere || isAfterDamage || slices.Contains(r.remaining, finding.AbortedVisible)
		return isNamed || d.exempts("an open transaction began elsewhere", dependsOnElsewhere && notesStart)
	case byTime:
		mayBeCompaction := d.spoiled && d.policy != evidence.PolicyDelete && strings.Contains(r.notes, "the date of the file")
		isNamed := isAfterDamage || slices.Contains(r.remaining, finding.WrongTimeLookups)
		return isNamed || d.exempts("no file proves that the empty log had records", mayBeCompaction)
	case hidesNext:
		return slices.Contains(r.remaining, finding.CommittedHidden)
	case refusesWrites:
		return slices.Contains(r.remaining, finding.WritesRefused)
	case reusesOffsets:
		return len(d.get(d.hit, ".log")) > 0 && strings.Contains(r.notes, "reuse the lost offsets")
	case buriesWrites:
		return r.preventsRecovery
	case deleted:
		return r.worsensStartup
	}
	return false
}

// mustNotRemain reports whether a rebuild with these options has to remove or name a harm, even if it isn't new.
func (d *day) mustNotRemain(h harm, o rebuild.Options) bool {
	if !o.Prefix { // a damaged log may be refused
		return false
	}
	isBeforeLoss := d.files.get(d.hit, ".log") != nil && d.hit <= h.offset && h.offset < d.hitAt
	return h.kind == hidesNext || h.kind == byOffset && isBeforeLoss
}

// blamed returns the faults that a check finds in the files with these suffixes.
func (d *day) blamed(t *testing.T, path string, suffixes ...string) (faults []finding.Finding) {
	_, err := sanity.In(d.open(t, path)).Check(t.Context(), sanity.Options{}, func(f *finding.Finding) error {
		isFault := f.Severity > finding.Info && (f.Code.Area() == finding.AreaIndex || f.Code == finding.SnapshotMismatch)
		if isFault && slices.Contains(suffixes, filepath.Ext(f.File)) {
			faults = append(faults, *f)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return faults
}

// try checks the law, and reports whether the rebuilds have removed any harm.
func (d *day) try(t *testing.T) (helped bool) {
	path := d.place(d, t)
	for _, f := range d.blamed(t, path, ".txnindex", ".snapshot") {
		hidesNextCommit := d.isCutEnd(baseOf(&f)) && f.Does(finding.CommittedHidden)
		if !d.spoiled && !d.exempts(abortsPastTheEnd, hidesNextCommit) {
			t.Errorf("the correct file %s is blamed: %s", filepath.Base(f.File), f.Message)
		}
	}
	first := d.harmsNow()
	original := maps.Clone(d.files)
	repairAll := rebuild.Options{OnlyDamaged: true, Snapshots: true, Kinds: []indexfile.Kind{indexfile.Offset, indexfile.Time, indexfile.Txn}}
	before := first
	var last result
	for _, o := range []rebuild.Options{rebuilds[d.dice.IntN(len(rebuilds))], repairAll, repairAll} {
		last = d.rebuild(t, path, o)
		after := d.harmsNow()
		for h := range after {
			if (!before[h] || d.mustNotRemain(h, o)) && !last.names(h, d) {
				t.Errorf("%s %s %d; it wrote %q, and noted %q", describe(o), h.kind, h.offset, last.written, last.notes)
			}
		}
		before = after
	}
	if !d.spoiled {
		d.checkThatCorrectFilesStay(t, original)
	}
	if len(before) > 0 && !d.exempts("harm remains after a loss", d.lacksRecords) && !d.exempts("harm remains without the start", d.lacksStart) {
		t.Errorf("this harm remains: %v", before)
	}
	for _, f := range d.blamed(t, path, ".txnindex") {
		if !d.mayKeepWrongTxnIndex(baseOf(&f), &last) {
			t.Errorf("a check still asks for a rebuild of %s: %s: %s", filepath.Base(f.File), f.Code, f.Message)
		}
	}
	// After a loss or compaction, a new snapshot can show that another file is wrong.
	if last.written != nil && !d.exempts("a new snapshot shows another fault", d.lacksRecords || d.cleanedTo > 0) {
		t.Errorf("a repeated rebuild writes %q", last.written)
	}
	return len(before) < len(first)
}

func (d *day) checkThatCorrectFilesStay(t *testing.T, original files) {
	for name, content := range original {
		suffix := filepath.Ext(name)
		if (suffix == ".txnindex" || suffix == ".snapshot") && !bytes.Equal(content, d.files[name]) {
			t.Errorf("the correct file %s was replaced", name)
		}
	}
}

// mayKeepWrongTxnIndex reports whether a check may still blame the .txnindex of a segment after the last rebuild.
func (d *day) mayKeepWrongTxnIndex(base int64, last *result) bool {
	// A repair needs the aborts past the end of a cut log. The result must name them, unless startup removes them.
	segments := d.segments()
	newest := segments[len(segments)-1]
	keepsAbortsPastTheEnd := d.isCutEnd(base) && (newest.recovered || slices.Contains(last.namedTxnIndexes, base))
	return d.exempts("the segment is refused", slices.Contains(last.refused, base)) ||
		d.exempts(abortsPastTheEnd, keepsAbortsPastTheEnd)
}

const abortsPastTheEnd = "the newest log keeps aborts past its end"

// isCutEnd reports whether a segment is the newest, and has lost its last batches.
func (d *day) isCutEnd(base int64) bool {
	return base == slices.Max(d.files.bases(".log")) && d.logEnd() < d.end()
}

func baseOf(f *finding.Finding) int64 { return logdir.ParseName(filepath.Base(f.File)).BaseOffset }

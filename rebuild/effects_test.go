package rebuild_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/rebuild"
)

// tearBefore truncates a log inside the batch with this number.
func (b broker) tearBefore(segment, batch int) {
	log := read(b, b.file(segment, ".log"))
	b.cutBefore(segment, batch)
	b.write(b.file(segment, ".log"), log[:len(read(b, b.file(segment, ".log")))+30])
}

// addZeros makes a log look preallocated.
func (b broker) addZeros(segment int) { b.appendTo(b.file(segment, ".log"), make([]byte, 100)) }

// effectsOf lists what the plans say about the files that they leave.
func effectsOf(plans []*rebuild.Plan) string {
	var words []string
	for _, plan := range plans {
		if plan.PreventsRecovery {
			words = append(words, "no recovery")
		}
		for _, f := range plan.Remaining {
			words = append(words, filepath.Ext(f.File)+" "+string(f.Detail.Harms[0]))
		}
	}
	return strings.Join(words, ", ")
}

func TestARebuildTellsTheEffectOfTheFilesThatItLeaves(t *testing.T) {
	prefix := rebuild.Options{OnlyDamaged: true, Prefix: true}
	onlyOffsets := rebuild.Options{Kinds: []indexfile.Kind{indexfile.Offset}}
	for _, c := range []struct {
		name, drawing string
		change        func(broker)
		options       rebuild.Options
		want          string
		notes         string // parts of the notes, separated by "|"; a part after "!" must be absent
	}{
		{"a torn newest log", "a|aaaaa", func(b broker) { b.tearBefore(1, 2); b.remove("*01.index") }, prefix,
			"no recovery, .timeindex writes-refused", "the .timeindex stays as it is|a plain start would remove the damaged end"},
		{"a torn closed log", "aaaa|a", func(b broker) { b.tearBefore(0, 2); b.remove("*00.index") }, prefix,
			"no recovery, .timeindex wrong-time-lookups", "a plain start would remove"},
		{"a torn log without indexes", "aaaa", func(b broker) { b.tearBefore(0, 2); b.remove("*index") }, prefix,
			"no recovery", "a plain start would remove"},
		{"a torn log beside a zeroed .txnindex", "a|A-aaaa", func(b broker) { b.tearBefore(1, 3); b.write(b.file(1, ".txnindex"), make([]byte, 34)) }, prefix,
			"no recovery, .index wrong-log-end, .timeindex writes-refused", "a plain start would remove"},
		{"a torn log after a crash", "aaaaa", func(b broker) { b.tearBefore(0, 2); b.remove("*.index"); b.crash() }, prefix,
			"", "!plain start"},
		{"damage before intact batches", "aaaa", func(b broker) { b.breakFirstChecksum(0); b.remove("*.index") }, prefix,
			"no recovery", "!plain start"},
		{"the same without a .timeindex", "aaaa|a", func(b broker) { b.breakFirstChecksum(0); b.remove("*00.index", "*00.timeindex") }, rebuild.Options{Prefix: true, Kinds: onlyOffsets.Kinds},
			"no recovery, .timeindex early-retention", "To avoid that effect, repair the log|!plain start"},
		{"damage before intact batches, after a crash", "aaaa", func(b broker) { b.breakFirstChecksum(0); b.remove("*.index"); b.crash() }, prefix,
			"", "!plain start"},
		{"a torn log whose indexes are right", "a|aaaaa", func(b broker) { b.tearBefore(1, 2) }, rebuild.Options{OnlyDamaged: true},
			".index wrong-log-end, .timeindex writes-refused", "left unchanged|the .index stays as it is"},
		{"zeros after the newest log", "a|aa", func(b broker) { b.addZeros(1) }, rebuild.Options{OnlyDamaged: true},
			".log startup-fails", "the .log stays as it is|!plain start"},
		{"the same without an .index", "a|aa", func(b broker) { b.addZeros(1); b.remove("*01.index") }, prefix,
			"no recovery, .log startup-fails", "would fail. A plain start without them does better|!aborted"},
		{"an abort after the damage", "aA-", func(b broker) { b.breakFirstChecksum(0); b.remove("*index") }, prefix,
			"no recovery, .timeindex early-retention, .txnindex aborted-visible", "aborted after the damage"},
		{"an abort past a cut end", "A-aA-", func(b broker) { b.cutBefore(0, 3) }, rebuild.Options{OnlyDamaged: true},
			".txnindex committed-hidden", "can miss committed records|to avoid that effect, repair the log"},
		{"the same without an .index", "A-aA-", func(b broker) { b.cutBefore(0, 3); b.remove("*.index") }, rebuild.Options{OnlyDamaged: true},
			"no recovery, .txnindex committed-hidden", "a plain start would rebuild all its indexes. With them, repair"},
		{"only the .index", "A-|a", func(b broker) { b.remove("*00.index", "*00.t*") }, onlyOffsets,
			"no recovery, .timeindex early-retention, .txnindex aborted-visible", "the .timeindex is still missing|the .txnindex is still missing|the other kinds"},
		{"only the .index, beside right files", "A-|a", func(b broker) { b.remove("*00.index") }, onlyOffsets,
			"no recovery", "!plain start"},
		{"only the .timeindex, so that the recovery stays", "aa|a", func(b broker) { b.remove("*00.*index") }, rebuild.Options{Kinds: []indexfile.Kind{indexfile.Time}},
			"", "!plain start"},
		{"an intact log", "A-|a", func(b broker) { b.remove("*index") }, rebuild.Options{}, "", "!effect"},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := draw(t, c.drawing)
			c.change(b)
			for _, inPlace := range []bool{false, true} {
				c.options.InPlace = inPlace
				plans := b.mustRebuild(c.options)
				if got := effectsOf(plans); got != c.want {
					t.Errorf("in place %t: got %q, want %q", inPlace, got, c.want)
				}
				notes := strings.Join(notesOf(plans), "\n")
				for part := range strings.SplitSeq(c.notes, "|") {
					if text, absent := strings.CutPrefix(part, "!"); strings.Contains(notes, text) == absent {
						t.Errorf("in place %t: want %q in %q", inPlace, part, notes)
					}
				}
			}
		})
	}
}

func TestWhenARebuildTellsNoEffects(t *testing.T) {
	b := draw(t, "a|aaaaa")
	b.tearBefore(1, 2)
	for name, o := range map[string]rebuild.Options{
		"the segment is refused":       {},
		"the old files aren't checked": {Prefix: true, SkipOldChecks: true, Kinds: []indexfile.Kind{indexfile.Offset}},
	} {
		if got := effectsOf(b.plans(o)); got != "" {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestAHarmfulIndexIsListedOnce(t *testing.T) {
	for place, move := range map[string]func(broker) string{"a copy": broker.copied, "remote storage": broker.uploaded} {
		b := draw(t, "aaaa|a")
		b.breakChecksum(0)
		index := read(t, b.file(0, ".index"))
		index[7]++ // the position of the first entry
		b.write(b.file(0, ".index"), append(index, 1))
		plans := b.mustRebuild(rebuild.Options{Prefix: true, Kinds: []indexfile.Kind{indexfile.Time}}, move(b))
		if got := plans[0].Remaining; len(got) != 1 || filepath.Ext(got[0].File) != ".index" {
			t.Errorf("in %s: got %v", place, got)
		}
	}
}

func TestInRemoteStorageAnErrorWithoutAKnownHarmRemains(t *testing.T) {
	for _, c := range []struct {
		name, suffix string
		change       func(index []byte) []byte
		remains      bool
	}{
		{"an error", ".index", func(index []byte) []byte { return append(index, 1) }, true},
		{"an error that misleads no lookup", ".index", func(index []byte) []byte { clear(index[4:8]); return index }, false},
		{"a warning about a version that brokers ignore", ".txnindex", func(index []byte) []byte { index[1] = 1; return index }, false},
	} {
		b := draw(t, "A-aa|a")
		b.breakChecksum(0)
		b.write(b.file(0, c.suffix), c.change(read(t, b.file(0, c.suffix))))
		options := rebuild.Options{Version: kafkaversion.Version{3, 9}, Prefix: true, Kinds: []indexfile.Kind{indexfile.Time}}
		plans := b.mustRebuild(options, b.uploaded())
		if notes := strings.Join(notesOf(plans), "\n"); strings.Contains(notes, "the "+c.suffix+" stays as it is") != c.remains {
			t.Errorf("%s: got %q", c.name, notes)
		}
	}
}

func TestAnErrorThatStartupRepairsDoesNotRemain(t *testing.T) {
	b := draw(t, "aaaa|a")
	b.cutBefore(0, 2)
	b.remove("*00.index") // so startup also replaces the .timeindex, which points past the log
	if plan := b.plans(rebuild.Options{Kinds: []indexfile.Kind{indexfile.Time}})[0]; plan.Remaining != nil {
		t.Errorf("got %v", plan.Remaining)
	}
}

func TestARefusedTxnIndexRemainsMissing(t *testing.T) {
	b := draw(t, "A+|aa|A-")
	b.remove("*002.*", "*.snapshot", "*004.*index")
	plans := b.plans(rebuild.Options{}, b.copied())
	if got := effectsOf(plans); got != "no recovery, .txnindex aborted-visible" {
		t.Errorf("got %q", got)
	}
}

func TestStartupOnlyCutsOffAnEndIfTheRebuildLeavesItsRecovery(t *testing.T) {
	for _, prefix := range []bool{false, true} {
		b := draw(t, "aaaa")
		b.tearBefore(0, 2)
		b.must(os.Remove(b.file(0, ".index")))
		plan := b.plans(rebuild.Options{Prefix: prefix})[0]
		for _, said := range []string{plan.Damage.String(), plan.DamagedBytes.Broker} {
			if isRefused := !prefix; strings.Contains(said, "startup cuts off") != isRefused {
				t.Errorf("with Prefix %t: %s", prefix, said)
			}
		}
	}
}

func TestACopyGetsNoAdviceAboutStartup(t *testing.T) {
	b := draw(t, "aaaa")
	b.tearBefore(0, 2)
	b.remove("*index")
	if notes := notesOf(b.mustRebuild(rebuild.Options{Prefix: true}, b.copied())); strings.Contains(strings.Join(notes, " "), "start") {
		t.Errorf("got %q", notes)
	}
}

func TestAMarkerWhoseRecordsAreElsewhereIsNoAllClear(t *testing.T) {
	b := draw(t, "aA|-a")
	b.remove("*00.*", "*.snapshot", "*.txnindex", "*.index")
	plans := b.mustRebuild(rebuild.Options{Kinds: []indexfile.Kind{indexfile.Offset}}, b.copied())
	if got := effectsOf(plans); got != "no recovery, .txnindex aborted-visible" {
		t.Errorf("got %q", got)
	}
}

func TestANewIndexComesWithTheAbortsOfRecordsThatAreElsewhere(t *testing.T) {
	b := draw(t, "aA|a|-a")
	b.remove("*00.*", "*02.snapshot", "*.txnindex", "*03.index")
	plans := b.mustRebuild(rebuild.Options{OnlyDamaged: true}, b.copied())
	if got := filesThat(plans, areDamaged); got != "3.index 3.txnindex" {
		t.Errorf("got %q", got)
	}
}

func TestAWrongEntryBesideDamageIsReplaced(t *testing.T) {
	b := draw(t, "aaaa|a")
	index := read(t, b.file(0, ".index"))
	index[4] ^= 16 // the position of the first entry
	b.write(b.file(0, ".index"), index)
	b.breakChecksum(0)
	if got := filesThat(b.mustRebuild(rebuild.Options{InPlace: true, Prefix: true}), areWritten); got != "0.index" {
		t.Errorf("wrote %q", got)
	}
}

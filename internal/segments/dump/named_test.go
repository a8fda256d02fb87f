package dump

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestAHealthyNamedLogIsDumpedWithoutTheOthers(t *testing.T) {
	transactional := func(offset int64, sequence int32) batchtest.Batch {
		return batchtest.NewBatch(offset, 1000, batchtest.KV("k", "v")).WithProducer(7, 0, sequence).WithAttributes(batchtest.AttrTransactional)
	}
	for name, step := range map[string]int64{"uncompacted": 1, "compacted, with a transaction across each gap": 10} {
		p, logDir := &batchtest.Partition{Topic: "t"}, t.TempDir()
		for i := range int32(3) {
			p.Segments = append(p.Segments, batchtest.NewSegment(int64(i)*step, transactional(int64(i)*step, i)))
		}
		if step > 1 {
			cleaned := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: 2 * step})
			p.Files = map[string][]byte{"../cleaner-offset-checkpoint": cleaned, "../meta.properties": []byte("version=0\nbroker.id=1\n")}
		}
		dir, err := p.Write(logDir)
		must(t, err)
		for _, segment := range p.Segments {
			log := filepath.Join(dir, batchtest.FileName(segment.Layout.BaseOffset, ".log"))
			s := storetest.Open(t, log)
			s.FS().OnOpen(func(path string, _ error) {
				if filepath.Ext(path) == ".log" && path != log {
					t.Errorf("%s: the dump of %s has opened %s", name, log, path)
				}
			})
			var out bytes.Buffer
			r := &recorder{Writer: &out}
			if _, err := Run(t.Context(), s, r, optionsOf(t, "data")); err != nil || out.Len() == 0 || r.messages != nil {
				t.Errorf("%s: %v, with the output %q and the messages:\n%s", name, err, &out, r.messages)
			}
		}
	}
}

func TestANamedIndexIsCheckedWithoutTheOthers(t *testing.T) {
	wrongTime := changes{"4.timeindex": timeEntry(55, 2)}
	sampleCases{
		{"the wrong one", wrongTime, "4.timeindex", "", counts{"timeindex-mismatch": 1}},
		{"its neighbour", wrongTime, "4.index", "", counts{"timeindex-mismatch": 0}},
		{"a missing neighbour", changes{"4.timeindex": nil}, "4.index", "", counts{"timeindex-missing": 0}},
		{"an empty .timeindex", changes{"4.log": {}, "4.index": {}, "4.timeindex": {}}, "4.timeindex", "", counts{"is empty": 0, "timestamp:": 0}},
	}.run(t)
}

func TestABackupIsOnlyDumpedIfItIsNamed(t *testing.T) {
	const backup = "4.log.bak-20240101T000000Z"
	changed := changes{backup: logOf(batchAt(4))}
	sampleCases{
		{"the directory", changed, ".", "", counts{".bak-": 0}},
		{"the file", changed, backup, "", counts{"baseOffset: 4 ": 1}},
	}.run(t)
}

func TestASearchSkipsANamedDeletedLogOnlyBesideALogInUse(t *testing.T) {
	deleted := changes{"0.log.deleted": oneRecord(batchtest.KV("k", "old"))}
	sampleCases{
		{"beside a log", deleted, "0.log.deleted 4.log", "data key=k", counts{"payload: old": 0, "payload: v": 4}},
		{"beside an index", deleted, "0.log.deleted 4.index", "data key=k", counts{"payload: old": 1}},
	}.run(t)
}

func TestAnUnknownFileIsAnErrorInAnyFormat(t *testing.T) {
	unknown := changes{"notes.txt": []byte("These are not records.\n")}
	sampleCases{{"a format string", unknown, "notes.txt", "%s", counts{"failed:": 1}}}.run(t)
}

func TestAConsumerGetsTheRecordsOfASwapFile(t *testing.T) {
	swapped := changes{"4.log.swap": logOf(batchAt(4), batchAt(7))}
	sampleCases{{"named", swapped, "4.log.swap", "committed <%o>", counts{"<4><7>": 1}}}.run(t)
}

func TestADumpQuotesNothingFromAMalformedFile(t *testing.T) {
	malformed := changes{"leader-epoch-checkpoint": []byte("0\n1\nsecret\n")}
	sampleCases{
		{"plain", malformed, "leader-epoch-checkpoint", "", counts{"checkpoint-malformed": 1, "secret": 0}},
		{"redacted", malformed, "leader-epoch-checkpoint", "redacted", counts{"checkpoint-malformed": 1, "secret": 0}},
	}.run(t)
}

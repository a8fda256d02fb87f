package sanity

import (
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhenTheCheckAloneShowsThatRecoveryChangesNothing(t *testing.T) {
	type change func(*partitionCheck, *startup.Options)
	adding := func(code finding.Code) change {
		return func(p *partitionCheck, _ *startup.Options) {
			p.report.add(finding.Finding{Code: code, Severity: finding.Error})
		}
	}
	for _, c := range []struct {
		name   string
		change change
		want   bool
	}{
		{"the log starts at its end", func(_ *partitionCheck, o *startup.Options) { o.LogStart = 2 }, true},
		{"it starts after its end", func(_ *partitionCheck, o *startup.Options) { o.LogStart = 3 }, false},
		{"no checksum was verified", func(p *partitionCheck, _ *startup.Options) { p.checker.options.Depth = Headers }, false},
		{"too many producers", func(p *partitionCheck, _ *startup.Options) { p.distrust.partition |= tooManyProducers }, false},
		{"an old format", func(p *partitionCheck, _ *startup.Options) { p.sawLegacy = true }, false},
		{"lost records", func(p *partitionCheck, _ *startup.Options) { p.partitionState.Missing = lossAt(1) }, false},
		{"damage", adding(finding.LogGarbage), false},
		{"a missing entry", adding(finding.TxnIndexEntryMissing), true},
		{"room for both batches", func(_ *partitionCheck, o *startup.Options) { o.Interval, o.MaxIndexSize = 0, 5*12 }, true},
		{"an index that may get full", func(_ *partitionCheck, o *startup.Options) { o.Interval, o.MaxIndexSize = 0, 4*12 }, false},
	} {
		p := newCheckOf(t, "pp")
		p.endOffset = 2
		o := p.startupOptions()
		o.Version = kafkaversion.Latest
		c.change(p, &o)
		if got := p.recoversUnchanged(o); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestStartupRecoversTheNewestSegmentAfterACrashOrWithoutItsIndex(t *testing.T) {
	for _, c := range []struct {
		clean bool
		code  finding.Code
		want  bool
	}{
		{false, finding.IndexSize, true},
		{true, finding.IndexSize, false},
		{true, finding.IndexMissing, true},
	} {
		p := newCheckOf(t, "p")
		p.report.add(finding.At(c.code, fullName("0.index")))
		if got := p.recoversNewest(startup.Options{Clean: c.clean}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestWhenAnEarlierPredictionIsUsedAgain(t *testing.T) {
	loads, fails := &startup.Prediction{Loads: true}, &startup.Prediction{}
	for _, c := range []struct {
		name  string
		plan  *startup.Prediction
		steps []step
		want  bool
	}{
		{"it loads", loads, nil, true},
		{"it fails", fails, nil, false},
		{"there is none", nil, nil, false},
		{"the broker is running", loads, []step{running}, false},
	} {
		p := newCheckOf(t, "p", c.steps...)
		p.checker.surveying = true
		p.checker.survey = checks.Survey{Plans: true, Earlier: map[string]*checks.Surveyed{p.listing.Path: {Plan: c.plan}}}
		if p.predictStartup(); p.prediction == nil || (p.prediction == c.plan) != c.want {
			t.Errorf("%s: the prediction is %+v", c.name, p.prediction)
		}
	}
}

func TestOnlyTruncationsThatLoseSomethingAreReported(t *testing.T) {
	cut := startup.Decision{Reason: string(finding.LogGarbage), File: "0.log", Position: 70}
	cut.Lost.Batches = 1
	harmless, nowhere, unnamed := cut, cut, cut
	harmless.Lost.Batches = 0
	nowhere.Position = -1
	unnamed.Reason = "no code"
	for name, d := range map[string]startup.Decision{"a loss": cut, "no loss": harmless, "no position": nowhere, "no code": unnamed} {
		p := newCheckOf(t, "p")
		p.prediction = &startup.Prediction{Decisions: []startup.Decision{d}}
		if p.reportPredictedTruncations(); (described(p) != "") != (name == "a loss") {
			t.Errorf("%s: the findings are %q", name, described(p))
		}
	}
}

func TestARunningBrokerDoesNotExplainDamageInAnOldSegment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newCheckOf(t, "p|p", corrupted(0), running)
		f := finding.At(finding.BatchCRCMismatch, p.listing.Segments[0].Log.Path)
		f.Position, f.EndPosition = 0, 70
		p.addOnce(f)
		requireParts(t, described(p), "error batch-crc-mismatch")
	})
}

func TestAGroupRecordAtTheLogStartIsLoaded(t *testing.T) {
	epoch := []byte{0, 0, 0, 0, 0, 1, 0}
	record := func(offset int64, key string, value []byte) step {
		return exchanged(offset, batchtest.NewBatch(offset, zoo.At+offset, batchtest.Record{Key: []byte(key), Value: value}))
	}
	// A group is deleted before its target assignment.
	expect(t, "an early tombstone", "ppp", "coordinator-fails", inDir("__consumer_offsets-0"), logStartAt(1), fully,
		record(1, "\x00\x06\x00\x01g", epoch), record(2, "\x00\x03\x00\x01g", nil))
}

func TestWhatStartupDoesAboutATornBatch(t *testing.T) {
	const stays = "no recovery removes"
	torn := batchtest.OneRecord(2)[:30]
	expect(t, "the newest segment", "pp", stays, cleanShutdown, extended("0.log", torn))
	expect(t, "an older segment", "pp|", "log-torn-tail|!"+stays, cleanShutdown, extended("0.log", torn))
	expect(t, "a stray", "pp", "log-torn-tail|!"+stays, cleanShutdown, stray, extended("0.log", torn))
	expect(t, "other damage", "pp", "batch-crc-mismatch|!"+stays, cleanShutdown, corrupted(1))
	expect(t, "damage in a stray", "pp", "no consumer reads", stray, corrupted(0))
	expect(t, "a copy without an index", "pp|pp", "3 intact batches", corrupted(0), lacking("0.index", "meta.properties"), naming("."))
}

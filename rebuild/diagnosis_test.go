package rebuild

import (
	"errors"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch"
)

// Recovery stops at position 100.
func TestWhyRecoveryStops(t *testing.T) {
	old, err := kafkaversion.Parse("0.10.2")
	if err != nil {
		t.Fatal(err)
	}
	at := func(position int64) *finding.Finding { return &finding.Finding{Position: position} }
	const misplaced, tooNew = "wrong offsets", "too new"
	for _, c := range []struct {
		name        string
		release     kafkaversion.Version
		fault       error
		offsetFault *finding.Finding
		want        string
	}{
		{"an earlier batch is misplaced", kafkaversion.Latest, nil, at(30), misplaced},
		{"this batch is misplaced", kafkaversion.Latest, nil, at(100), ""},
		{"no batch is misplaced", kafkaversion.Latest, nil, nil, ""},
		{"this batch is damaged too", kafkaversion.Latest, recordbatch.ErrChecksum, at(30), "wrong checksum"},
		{"its format is too new", old, nil, at(30), tooNew},
	} {
		d := &Damage{Position: 100}
		s := scan{offsetFault: c.offsetFault}
		s.diagnose(d, 2, c.fault, c.release)
		err := d.refusal("0.log")
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), misplaced) != (c.want == misplaced) {
			t.Errorf("%s: %v; want %q", c.name, err, c.want)
		}
		if saysDamaged := strings.Contains(err.Error(), ErrDamaged.Error()); saysDamaged == (c.want == tooNew) {
			t.Errorf("%s: %v; only a format that is too new isn't called damage", c.name, err)
		}
	}
}

func TestRecoveryIsOnlyMentionedWhereABrokerRecovers(t *testing.T) {
	for name, d := range map[string]*Damage{"local": {}, "remote": {remote: true}, "a copy": {IncompleteCopy: true}} {
		if mentioned := strings.Contains(d.String(), "recovery"); mentioned != (name == "local") {
			t.Errorf("%s: %q", name, d)
		}
	}
}

func TestALoadErrorNamesOnlyWhatIsKnown(t *testing.T) {
	got := (&loadError{&startup.Failure{File: "0.log", Position: 0}}).Error()
	if !strings.Contains(got, "position 0") || strings.Contains(got, "because") {
		t.Errorf("a failure at position 0 without a reason: %q", got)
	}
}

func TestOrderIsOnlyCheckedUpToAnUnknownMagic(t *testing.T) {
	for _, c := range []struct {
		name     string
		batch    recordbatch.Batch
		followed bool
	}{
		{"the next batch", recordbatch.Batch{Magic: 2, Size: 70}, true},
		{"an unknown magic", recordbatch.Batch{Magic: 3, Size: 70}, false},
		{"a batch after that", recordbatch.Batch{Magic: 2, Size: 70, Position: 70}, false},
	} {
		var order orderCheck
		if err := order.visit(&c.batch); err != nil || order.pending.IsBatch() != c.followed {
			t.Errorf("%s: followed is %v, %v", c.name, order.pending.IsBatch(), err)
		}
	}
}

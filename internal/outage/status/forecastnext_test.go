package status

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
)

// forecastFor returns a forecast that objects to startup because of a problem, which may be nil.
func forecastFor(cause *repair.Remedy) *Forecast {
	report := &Report{Start: facts.Later, Reason: "the reason", mainObjection: &objection{problem: cause}}
	report.Next = run("fix")
	return &Forecast{Report: report, Forecast: new(facts.Forecast)}
}

func TestWhyRecoverySaysNotToStart(t *testing.T) {
	const index, log = "00000000000000000000.index", "00000000000000000000.log"
	decided := func(d startup.Decision) func(*repair.Remedy) {
		return func(p *repair.Remedy) {
			p.Finding.File = index
			p.Replica.Prediction = &startup.Prediction{Decisions: []startup.Decision{d}}
		}
	}
	rebuildsIt := decided(startup.Decision{File: log, Action: startup.RebuildIndex})
	rebuildsAnother := decided(startup.Decision{File: "00000000000000000007.log", Action: startup.RebuildIndex})
	waits := func(p *repair.Remedy) { p.Action = advice.ToWait }
	const plainly = "don't start the broker yet: the reason"
	for name, c := range map[string]struct {
		cause  *repair.Remedy
		damage bool
		begins string
	}{
		"damage":                              {problemWith(finding.LogGarbage), true, plainly},
		"a fault that startup doesn't notice": {problemWith(finding.LogGarbage), false, plainly},
		"only the log dir":                    {problemWith(finding.NodeIDMismatch, ofLogDir), false, "although the logs would load"},
		"the log dir and damage":              {problemWith(finding.NodeIDMismatch, ofLogDir), true, plainly},
		"no problem":                          {nil, false, "although the logs would load"},
		"a running broker":                    {problemWith(finding.LogGarbage, waits), true, "the broker is running now"},
		"an index that startup rebuilds":      {problemWith(finding.IndexMissing, rebuildsIt), false, "the reason. Kafka 2.3"},
		"startup rebuilds another index":      {problemWith(finding.IndexMissing, rebuildsAnother), false, plainly},
		"startup truncates its log":           {problemWith(finding.IndexMissing, decided(startup.Decision{File: log, Action: startup.Truncate})), false, plainly},
		"an exception that startup survives":  {problemWith(finding.LoadFails), true, plainly},
		"a wrong index":                       {problemWith(finding.IndexSize, rebuildsIt), false, plainly},
		"an index without a prediction":       {problemWith(finding.IndexMissing), false, plainly},
		"a deletion":                          {problemWith(finding.PartitionDelete), false, "startup would finish deleting"},
		"an exception":                        {problemWith(finding.LoadFails, stops), true, "don't start the broker yet: startup would fail at orders-0"},
		"a failure with a known cause":        {problemWith(finding.LogZeroTail, stops), true, plainly},
	} {
		f := forecastFor(c.cause)
		f.Damage = c.damage
		if step := f.Advice(nil); !strings.HasPrefix(step.Why, c.begins) || step.Line() != "fix" || f.Overrules() {
			t.Errorf("%s: got %q before %q, want %q", name, step.Why, step.Line(), c.begins)
		}
	}
}

func TestWhatOverrulesTheRepairPlan(t *testing.T) {
	missing := problemWith(finding.RecordsMissing)
	garbage := problemWith(finding.LogGarbage)
	for name, c := range map[string]struct {
		cause          *repair.Remedy
		unread         *facts.Replica
		damage, tooOld bool
		want           bool
	}{
		"an old release":                       {cause: garbage, tooOld: true, want: true},
		"only unread files":                    {unread: garbage.Replica, want: true},
		"records that may be in unread files":  {cause: missing, unread: missing.Replica, want: true},
		"unread files of another partition":    {cause: missing, unread: garbage.Replica},
		"unread files beside another fault":    {cause: garbage, unread: garbage.Replica},
		"unread files beside a certain damage": {cause: missing, unread: missing.Replica, damage: true},
	} {
		f := forecastFor(c.cause)
		f.Damage = c.damage
		f.needsNewerRelease = c.tooOld
		if c.unread != nil {
			f.Unknown = []*facts.Replica{c.unread}
		}
		if f.Overrules() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestTheCauseIsOneFindingInOneFile(t *testing.T) {
	f := forecastFor(problemWith(finding.LogGarbage))
	for _, c := range []struct {
		code finding.Code
		file string
		want bool
	}{{finding.LogGarbage, "the-file", true}, {finding.LogGarbage, "another", false}, {finding.LogZeroHole, "the-file", false}} {
		if f.IsCause(new(finding.At(c.code, c.file))) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

func TestNoFindingIsTheCauseOfMissingEvidence(t *testing.T) {
	for _, f := range []*Forecast{forecastFor(nil), {Report: new(Report)}} {
		if f.IsCause(new(finding.Finding)) {
			t.Errorf("%+v has a cause", f.mainObjection)
		}
	}
}

func TestAPartialForecastDoesNotSayToStart(t *testing.T) {
	for name, c := range map[string]struct {
		unchosen int
		outside  bool
		want     string
	}{
		"the whole log dir":               {want: "| the step of status"},
		"selected partitions":             {unchosen: 1, want: "kafsck status --full"},
		"a partition outside its log dir": {outside: true, want: "kafsck status --full"},
	} {
		f := &Forecast{Report: reportOn(facts.Replica{}), Forecast: new(facts.Forecast)}
		f.Next = advice.Do("the step of status")
		f.Lost.Bytes = 58
		f.Unchosen = c.unchosen
		f.Dirs[0].OutsideLogDir = c.outside
		checkStep(t, name, f.Advice([]string{"data"}), c.want)
	}
}

func TestWhenRecoveryKeepsTheExplanationOfAStep(t *testing.T) {
	unread := []*facts.Replica{{}}
	for name, c := range map[string]struct {
		cause     *repair.Remedy
		unread    []*facts.Replica
		tooOld    bool
		diskFails bool
		begins    string
	}{
		"an old release":                    {tooOld: true, begins: "a detail"},
		"a bad sector":                      {diskFails: true, unread: unread, begins: "a detail"},
		"only unread files":                 {unread: unread, begins: "don't start the broker yet: kafsck couldn't read all files"},
		"unread files in the wrong log dir": {cause: problemWith(finding.NodeIDMismatch, ofLogDir), unread: unread, begins: "don't start the broker yet: the reason. A detail"},
	} {
		f := forecastFor(c.cause)
		f.Next.Why = "a detail"
		f.Unknown = c.unread
		f.needsNewerRelease = c.tooOld
		f.diskFails = c.diskFails
		if got := f.Advice(nil).Why; !strings.HasPrefix(got, c.begins) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestRecoveryDoesNotSayToStartARunningBroker(t *testing.T) {
	for _, paths := range [][]string{nil, {"data"}} {
		for _, isRunning := range []bool{false, true} {
			f := forecastFor(nil)
			f.Start, f.BrokerRunning = facts.Yes, isRunning
			if step := f.Advice(paths); strings.Contains(step.Instruction, "start the broker") == isRunning {
				t.Errorf("paths %q, running %v: got %q", paths, isRunning, step.Instruction)
			}
		}
	}
}

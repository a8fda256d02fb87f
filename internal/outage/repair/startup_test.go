package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestStartupCutsATornEndOfAnyReplica(t *testing.T) {
	log := segmentFile(0, 0, ".log")
	for name, c := range map[string]struct {
		scene *scene
		want  []impact.Outcome
	}{
		"an intact log":   {kraft(t, "ab"), nil},
		"the only copy":   {kraft(t, "ab").tear(log), []impact.Outcome{impact.CutsEnd}},
		"another replica": {kraft(t, "ab", "ab").tear(log), []impact.Outcome{impact.CutsEnd}},
		"only an index":   {kraft(t, "ab").badIndex(0, 0), []impact.Outcome{impact.Fixed}},
	} {
		var got []impact.Outcome
		for _, r := range c.scene.plan().StartupRepairs() {
			got = append(got, r.Impact.Outcome)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestOneChoiceCoversTheStepsIfOnlyALossIsOpen(t *testing.T) {
	// The segment in the middle is gone.
	gap := func(s *scene) *scene { return s.remove("0/t-0/*2.*").cleanShutdown(0) }
	withStep := func(s *scene) *scene { return s.write("0/lost+found/file", "") }
	const picture = "ab|cd|e"
	for name, c := range map[string]struct {
		scene *scene
		want  bool
	}{
		"a step and a loss":      {withStep(gap(kraft(t, picture))), true},
		"only the loss":          {gap(kraft(t, picture)), false},
		"only the step":          {withStep(kraft(t, picture)), false},
		"others may have a copy": {withStep(gap(zooKeeper(t, picture))), false},
	} {
		step := c.scene.plan().RestoreOrAccept()
		offersBoth := len(step.Safer) > 0 && step.Repairs()
		if offersBoth != c.want || step.IsZero() == c.want {
			t.Errorf("%s: got %+v", name, step)
		}
	}
}

func TestARefusedPlanNeedsTheWholeLogs(t *testing.T) {
	for _, kind := range []decision.Kind{decision.CheckFailed, decision.Conflict} {
		p := kraft(t, "ab").plan().partitions[0]
		if !restsOnWhatWasRead(p) {
			t.Fatal("an intact partition is read again")
		}
		p.Pending = &decision.Decision{Kind: kind}
		if restsOnWhatWasRead(p) {
			t.Errorf("%s: it isn't read again", kind)
		}
	}
}

func TestThePlanAndTheRemedyAgreeThatStartupCutsAnEnd(t *testing.T) {
	s := kraft(t, "ab").tear(segmentFile(0, 0, ".log"))
	onlyZeros := func(r *planned.Replica) {
		r.Seen.CheckResult.Prediction.Lost.Bytes = 0
		for _, f := range r.Seen.CheckResult.Findings {
			f.Code = finding.LogZeroTail
		}
	}
	repairtest.Rows[func(*planned.Replica), bool]{
		"a torn batch":            {In: func(*planned.Replica) {}, Want: true},
		"the broker fetches it":   {In: func(r *planned.Replica) { r.Refetched = true }, Want: true},
		"it is the metadata log":  {In: func(r *planned.Replica) { r.Partition.Seen.Name.Topic = logdir.MetadataTopic }, Want: true},
		"a deleted replica":       {In: func(r *planned.Replica) { r.Partition.Seen.Name.Marker = logdir.Delete }, Want: false},
		"only zeros":              {In: onlyZeros, Want: false},
		"intact batches go too":   {In: func(r *planned.Replica) { r.Seen.CheckResult.Prediction.Lost.IntactBatches = 1 }, Want: false},
		"startup isn't predicted": {In: func(r *planned.Replica) { r.Seen.CheckResult.Prediction = nil }, Want: false},
	}.Check(t, func(change func(*planned.Replica)) bool {
		o := s.plan()
		change(o.replica(0))
		cutsEnd := firstOf(t, o.StartupRepairs()).Impact.Outcome == impact.CutsEnd
		remedy := NoRemedy(&facts.Problem{Code: finding.BatchCRCMismatch, Finding: new(finding.Finding), Harmless: true})
		o.adviser().adviseReplica(remedy, o.replica(0))
		repairtest.Equal(t, "the remedy names the cut", remedy.Why == logcheck.CutAtStartup("end"), cutsEnd)
		return cutsEnd
	})
}

func TestOneChoiceOnlyCoversALossThatItsLastChoiceSettles(t *testing.T) {
	s := kraft(t, "ab|cd|e").remove("0/t-0/*2.*").cleanShutdown(0).write("0/lost+found/file", "")
	transactions := []*decision.Decision{{Kind: decision.Transaction, Transaction: new(decision.OpenTransaction)}}
	repairtest.Rows[func(*decision.Decision), bool]{
		"a plain loss":                 {In: func(*decision.Decision) {}, Want: true},
		"a whole partition is lost":    {In: func(d *decision.Decision) { d.Kind = decision.Vanished }, Want: false},
		"no flag accepts it":           {In: func(d *decision.Decision) { d.AnswerFlags = nil }, Want: false},
		"the advice is another choice": {In: func(d *decision.Decision) { d.AdviceIsLastChoice = false }, Want: false},
		"further decisions follow":     {In: func(d *decision.Decision) { d.FollowUps = transactions }, Want: false},
	}.Check(t, func(change func(*decision.Decision)) bool {
		o := s.plan()
		change(o.decision())
		return !o.RestoreOrAccept().IsZero()
	})
}

func TestALogIsOnlyLeftToStartupIfItsIndexesCanBeContinued(t *testing.T) {
	// The follower's active log had the offsets 2 and 3, and is empty.
	emptied := func() *scene {
		return kraft(t, "ab|cd", "ab|cd").only("0").write("0"+watermarks, entry(4)).remove("0/t-0/*2.*index").
			write(segmentFile(0, 2, ".log"), "").write(segmentFile(0, 2, ".index"), "").write(segmentFile(0, 2, ".timeindex"), "")
	}
	fetchesTheEnd := []string{"startup", "refetch 0"}
	emptied().cleanShutdown(0).leaders(ledByOther).plans(fetchesTheEnd...)
	for extension, index := range map[string][]byte{
		".index":     batchtest.AppendIndex(nil, 2, batchtest.IndexEntry{Offset: 3, Position: 570}),
		".timeindex": batchtest.AppendTimeIndex(nil, 2, batchtest.TimeEntry{Timestamp: 1<<42 + 3000, Offset: 3}),
		".txnindex":  batchtest.AppendTxnIndex(nil, batchtest.AbortedTxn{ProducerID: 5, FirstOffset: 2, LastOffset: 3, LastStableOffset: 4}),
	} {
		t.Log(extension)
		withIndex := func() *scene { return emptied().write(segmentFile(0, 2, extension), string(index)).leaders(ledByOther) }
		withIndex().cleanShutdown(0).plans("move-away 0/t-0", "refetch 0")
		withIndex().plans(fetchesTheEnd...) // the recovery after a crash rebuilds it
	}
}

func TestALogIsNotLeftToStartupWithAFaultThatCanOnlyBeFixedWithIt(t *testing.T) {
	lostEnd := func() *scene {
		return kraft(t, "aB|C", "aB|C+d").only("0").write("0"+watermarks, entry(5)).cleanShutdown(0).leaders(ledByOther)
	}
	lostEnd().plans("startup", "refetch 0")
	lostEnd().remove("0/t-0/*.snapshot").plans("move-away 0/t-0", "refetch 0") // the broker would forget the transaction
}

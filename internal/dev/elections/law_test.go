package elections_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/elections"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The law: after kafsck's automatic steps and its "yes", no future elects a replica that lacks a
// committed record which another copy had.

// harm costs a replica committed records.
type harm struct {
	name   string
	strike func(d *day, replica string)
	// losesLines means that the checkpoints of the log dir don't have the partition.
	losesLines bool
	// unflushed means that the recovery point is as old as the high watermark.
	unflushed bool
}

func zero(base int64) func(*day, string) {
	return func(d *day, replica string) {
		log := filepath.Join(replica, batchtest.FileName(base, ".log"))
		data := raw.Read(log)
		clear(data[100:200])
		d.check(os.WriteFile(log, data, 0o600))
	}
}

func remove(patterns ...string) func(*day, string) {
	return func(d *day, replica string) {
		for _, pattern := range patterns {
			paths, err := filepath.Glob(filepath.Join(replica, pattern))
			d.check(err)
			for _, path := range paths {
				d.check(os.RemoveAll(path))
			}
		}
	}
}

var (
	harms = []harm{
		{name: "a bad sector", strike: zero(2)},
		{name: "a bad sector in the newest segment", strike: zero(4)},
		{name: "the directory is gone", strike: remove("")},
		{name: "the newest segment is gone", strike: remove("*4.*")},
	}
	// Only another source shows these.
	goneWithoutTrace = harm{name: "the directory is gone, with its lines", strike: remove(""), losesLines: true}
	lastSeconds      = harm{name: "the last seconds are gone", strike: remove("*4.*", "*6.*"), unflushed: true}
	endWithoutTrace  = harm{
		name:   "the end is gone, with the high watermark, the epochs and the topic id",
		strike: remove("*4.*", "*6.*", raw.Epochs, "partition.metadata"), losesLines: true,
	}
)

// row is all that kafsck can see of a state, with the harmed broker renamed to be the subject.
// situations are the states and brokers that look like that.
type row struct {
	*elections.State
	situations []situation
}

type situation struct {
	state  *elections.State
	harmed int32
}

// rowsOf returns the rows of all situations that fit.
func rowsOf(fits func(situation) bool) (rows []*row) {
	byText := make(map[string]*row)
	for _, settings := range elections.AllSettings() {
		for _, state := range settings.States() {
			for _, harmed := range settings.Brokers() {
				s := situation{state, harmed}
				if settings.Replicas == 1 || !fits(s) {
					continue
				}
				seen := s.renamed()
				text := seen.Describe("t", "")
				if byText[text] == nil {
					byText[text] = &row{State: seen}
					rows = append(rows, byText[text])
				}
				byText[text].situations = append(byText[text].situations, s)
			}
		}
	}
	return rows
}

// renamed returns the state in which the harmed broker and the subject have swapped their ids.
func (s situation) renamed() *elections.State {
	swap := func(broker int32) int32 {
		switch broker {
		case s.harmed:
			return subject
		case subject:
			return s.harmed
		}
		return broker
	}
	swapAll := func(brokers []int32) (swapped []int32) {
		for _, broker := range brokers {
			swapped = append(swapped, swap(broker))
		}
		slices.Sort(swapped)
		return swapped
	}
	old := s.state
	seen := &elections.State{Settings: old.Settings, Leader: swap(old.Leader), ISR: swapAll(old.ISR), ELR: swapAll(old.ELR), LastKnownELR: swapAll(old.LastKnownELR)}
	seen.MinISR = 1 // kafsck doesn't read it
	return seen
}

// eachDay calls test after a clean stop and after a crash. The day has a topic for each row that
// fits. The harms take turns.
func eachDay(t *testing.T, harms []harm, fits func(situation) bool, test func(*day)) {
	rows := rowsOf(fits)
	for turn, clean := range []bool{true, false} {
		t.Run(fmt.Sprint("clean stop ", clean), func(t *testing.T) {
			d := &day{T: t, clean: clean}
			order := rand.New(rand.NewPCG(uint64(turn), 49)).Perm(len(rows))
			for i := range max(len(order), len(harms)) {
				d.add(rows[order[i%len(order)]], harms[i%len(harms)])
			}
			test(d)
		})
	}
}

// outcome counts the topics by what a repair has made of the subject's replica.
type outcome struct {
	whole, short int
	refused      []string // the reasons
}

// repairAndJudge applies the steps, and holds each replica that may then start against the law.
func (d *day) repairAndJudge(othersDown bool, args ...string) (o outcome) {
	d.run(slices.Concat([]string{"repair", "--apply", "--keep-in", filepath.Join(d.root, "kept")}, args)...)
	refused := make(map[string]string)
	for _, l := range d.run(slices.Concat([]string{"status", "--full"}, args)...) {
		if l.Type == "problem" && l.Action != "start" {
			refused[l.Partition] = l.Code + ": " + l.Why
		}
	}
	for _, t := range d.topics {
		switch {
		case refused[t.name+"-0"] != "":
			o.refused = append(o.refused, fmt.Sprintf("%v, %s: %s", t.state.State, t.harm.name, refused[t.name+"-0"]))
		case d.isWhole(t):
			o.whole++
		default:
			o.short++
			d.judgeShort(t, othersDown)
		}
	}
	return o
}

// judgeShort plays out the futures in which the subject starts with a short replica.
func (d *day) judgeShort(t topic, othersDown bool) {
	knowsEpoch := len(raw.Read(filepath.Join(d.logDir(subject), raw.CleanMarker))) > 0
	for _, s := range t.state.situations {
		self := elections.SetOf(s.harmed)
		m := elections.Moment{State: s.state, Down: self, Short: self}
		if othersDown {
			m.Down = elections.SetOf(s.state.Brokers()...)
		}
		if !knowsEpoch {
			m.Crashed = self
		}
		if loss := m.Loss(); loss != "" {
			d.Fatalf("%v: on broker %d %s, and it may start: %s", s.state, s.harmed, t.harm.name, loss)
		}
	}
}

func always(situation) bool { return true }

func (s situation) isFenced() bool { return !s.state.IsActive(s.harmed) }

// isLed reports whether the cluster has noticed the stop, and goes on without the broker.
func (s situation) isLed() bool {
	return s.isFenced() && s.state.Leader > 0 && !slices.Contains(s.state.ISR, s.harmed)
}

// The broker may have joined the ISR after the end of its own metadata.
func TestOneBrokerAloneProvesNothing(t *testing.T) {
	eachDay(t, harms, always, func(d *day) {
		d.stale = true
		if o := d.repairAndJudge(false, d.lay(subject)...); len(o.refused) < len(d.topics) {
			d.Errorf("%+v", o)
		}
	})
}

func TestANewDiskIsNotElected(t *testing.T) {
	noticed := func(s situation) bool { return s.isLed() || s.isFenced() && s.state.Leader < 0 }
	eachDay(t, []harm{goneWithoutTrace}, noticed, func(d *day) {
		dirs := d.lay(subject)
		remove("__cluster_metadata-0", "*-checkpoint", raw.CleanMarker)(d, dirs[0])
		if o := d.repairAndJudge(false, append(d.leaders(), dirs...)...); o.short == 0 {
			d.Errorf("no partition is left to its leader: %+v", o)
		}
	})
}

// The commonest day needs no decision, and can be undone.
func TestWhileOthersLeadEachReplicaIsFetchedAgain(t *testing.T) {
	isLed := func(s situation) bool { return s.isLed() && !s.state.Unclean }
	eachDay(t, slices.Concat(harms, []harm{goneWithoutTrace}), isLed, func(d *day) {
		dirs := d.lay(subject)
		args := append(d.leaders(), dirs...)
		before := d.contents()
		if o := d.repairAndJudge(false, args...); o.short < len(d.topics) {
			d.Errorf("%+v", o)
		}
		for _, l := range d.run(append([]string{"status"}, args...)...) {
			if l.Type == "status" && l.Start != "yes" {
				d.Errorf("start? %s: %s", l.Start, l.Reason)
			}
		}
		d.run("repair", "--undo", filepath.Join(d.root, "kept"))
		if changed := fixture.DiffTrees(before, d.contents()); changed != nil {
			d.Errorf("after the undo: %v", changed)
		}
	})
}

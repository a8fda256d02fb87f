//go:build long

package elections_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestWithAllBrokersAReplicaIsFilled(t *testing.T) {
	eachDay(t, harms, always, func(d *day) {
		o := d.repairAndJudge(true, d.lay(1, 2, 3)...)
		// Records that only replicas out of sync have may be those of a deposed leader.
		needless := slices.DeleteFunc(o.refused, func(why string) bool { return strings.HasSuffix(why, "a later leader's records are gone") })
		if len(needless) > 0 || o.whole < 4*o.short {
			d.Errorf("%d are whole, %d short; refused: %v", o.whole, o.short, needless)
		}
	})
}

// Such a replica looks like one that only lags. It stays short only if it can't be elected.
func TestWithAllBrokersALossWithoutATraceIsNotElected(t *testing.T) {
	eachDay(t, []harm{goneWithoutTrace, endWithoutTrace}, always, func(d *day) {
		if o := d.repairAndJudge(true, d.lay(1, 2, 3)...); o.whole == 0 {
			d.Errorf("%+v", o)
		}
	})
}

// No high watermark shows the loss, but the followers have records that only this broker can have written.
func TestTheLastLeaderGetsBackWhatItWrote(t *testing.T) {
	ledLast := func(s situation) bool { return slices.Equal(s.state.LastKnownELR, []int32{s.harmed}) }
	eachDay(t, []harm{lastSeconds}, ledLast, func(d *day) {
		if o := d.repairAndJudge(true, d.lay(1, 2, 3)...); o.whole < len(d.topics) {
			d.Errorf("%+v", o)
		}
	})
}

func TestWithZooKeeperAReplicaIsFilled(t *testing.T) {
	hasNoELR := func(s situation) bool { return s.state.Kafka3 }
	eachDay(t, slices.Concat(harms, []harm{endWithoutTrace}), hasNoELR, func(d *day) {
		d.zooKeeper = true
		if o := d.repairAndJudge(true, d.lay(1, 2, 3)...); o.whole < len(d.topics) {
			d.Errorf("%+v", o)
		}
	})
}

func TestWithLeaders(t *testing.T) {
	eachDay(t, slices.Concat(harms, []harm{goneWithoutTrace}), situation.isFenced, func(d *day) {
		d.stale = true
		dirs := d.lay(subject)
		d.repairAndJudge(false, append(d.leaders(), dirs...)...)
	})
}

// Where nothing bars the broker, the first choice of the decision is enough.
func TestACopyOfTheLeadersReplicaFills(t *testing.T) {
	isLed := func(s situation) bool { return s.isLed() && s.state.Unclean }
	eachDay(t, slices.Concat(harms, []harm{goneWithoutTrace}), isLed, func(d *day) {
		other := int32(2)
		dirs := d.lay(subject, other)
		fetched := filepath.Join(d.root, "fetched")
		for _, t := range d.topics {
			d.check(os.CopyFS(filepath.Join(fetched, t.name+"-0"), os.DirFS(d.replica(other, t))))
		}
		args := append(d.leaders(), dirs[0])
		if o := d.repairAndJudge(false, args...); len(o.refused) < len(d.topics) {
			d.Errorf("without a copy: %+v", o)
		}
		d.run(slices.Concat([]string{"repair", "--apply", "--keep-in", filepath.Join(d.root, "filled"), "--from", fetched}, args)...)
		if o := d.repairAndJudge(false, args...); o.whole < len(d.topics) {
			d.Errorf("with a copy: %+v", o)
		}
	})
}

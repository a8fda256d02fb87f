package usage

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

func TestAnObstacleNamesItsLargestPartition(t *testing.T) {
	blocked := func(topic string, number int32, bytes int64) *Partition {
		name := logdir.PartitionDir{Topic: topic, Partition: number}
		why := shares{OpenTransaction: bytes}
		return &Partition{Partition: name.String(), Why: why.sorted(), name: name, why: why}
	}
	r := Report{Partitions: []*Partition{blocked("t", 0, 1), blocked("t", 1, 5), blocked("t", 2, 5), blocked(logdir.MetadataTopic, 0, 99)}}
	all := r.Obstacles()
	if len(all) != 1 || all[0].Bytes != 11 || !strings.Contains(all[0].Why, "t-1") {
		t.Errorf("%d obstacles, beginning with %+v", len(all), all[0])
	}
}

func TestTheSizeDecidesWhereActiveSegmentsAreListed(t *testing.T) {
	partition := func(topic string, why shares) *Partition {
		return &Partition{Why: why.sorted(), name: logdir.PartitionDir{Topic: topic}, why: why}
	}
	for bytes, want := range map[int64]string{5: "stuck! kept active", 30: "stuck! active kept", 90: "active! stuck! kept"} {
		r := Report{Partitions: []*Partition{
			partition("kept", shares{Retention: 20}), partition("stuck", shares{OpenTransaction: 15}), partition("active", shares{ActiveSegment: bytes}),
		}}
		var got []string
		for _, o := range r.Obstacles() {
			if o.IsRootCause() {
				o.Topic += "!"
			}
			got = append(got, o.Topic)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("with %d bytes in active segments: %q, want %q", bytes, got, want)
		}
	}
}

func TestWhichDataNoSettingAsksFor(t *testing.T) {
	for reason, want := range map[Reason]bool{Truncated: true, OpenTransaction: true, Forever: false, Compacted: false} {
		if reason.Unintended() != want {
			t.Errorf("%s: want %t", reason, want)
		}
	}
}

func TestAFutureTimestampInTheWrongUnitIsExplained(t *testing.T) {
	p := Partition{futureSegment: segment{largest: captured.UnixMicro()}}
	if why, _ := p.remedy(FutureTimestamp, advice.Tools{}); !strings.Contains(why, "microseconds instead of milliseconds") {
		t.Error(why)
	}
}

package status

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

func TestTheEffectInAnInternalTopic(t *testing.T) {
	const groups, transactions = "__consumer_offsets-0", "__transaction_state-0"
	for _, c := range []struct {
		partition string
		code      finding.Code
		outcome   impact.Outcome
		load      topiclog.Load
		want      effect.Kind
	}{
		{groups, finding.RecordsMissing, impact.Loses, topiclog.Loads, effect.None},
		{groups, finding.IndexMissing, impact.Fixed, topiclog.Loads, effect.FixedAtStartup},
		{groups, finding.CoordinatorFails, impact.Stays, topiclog.Fails, effect.GroupsMayStop},
		{groups, finding.TransactionAbandoned, impact.Stays, topiclog.Loads, effect.GroupsMayStop},
		{transactions, finding.LogZeroHole, impact.Loses, topiclog.LoadAtException(topics.TransactionState), effect.ProducersMayFail},
		{transactions, finding.BatchCRCMismatch, impact.MayLose, topiclog.LoadsDamaged, effect.DamageIsLoaded},
	} {
		row := DamageRow{Partition: &c.partition, Code: c.code, IfStarted: impact.Impact{Outcome: c.outcome}, Coordinator: c.load}
		row.IfStarted.BlocksConsumers = c.outcome == impact.Loses // as the damage would in any other topic
		if got := row.Effect().Kind; got != c.want {
			t.Errorf("%s in %s: got effect %d, want %d", c.code, c.partition, got, c.want)
		}
	}
}

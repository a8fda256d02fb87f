package sanity

import "github.com/kafsck/kafsck/internal/kafka/topics/txnstate"

// raisedEpochs returns the producers whose epoch is above 0 after startup. Only those can be ahead of their
// coordinator, and they are few, whereas every idempotent producer begins with epoch 0.
func (p *partitionCheck) raisedEpochs() (raised []txnstate.Seen) {
	if earlier := p.earlierSurvey(); earlier != nil {
		return earlier.RaisedEpochs
	}
	add := func(id int64, epoch int16, openSince int64) {
		if epoch > 0 {
			raised = append(raised, txnstate.Seen{ProducerID: id, Epoch: epoch, InTransaction: openSince >= 0})
		}
	}
	switch {
	case p.prediction == nil: // the log loads as it was read
		for id, v := range p.producers.byID {
			add(id, v.epoch, v.firstOffset)
		}
	case p.prediction.Producers != nil:
		for entry := range p.prediction.Producers.All() {
			add(entry.ProducerID, entry.ProducerEpoch, entry.CurrentTxnFirstOffset)
		}
	}
	return raised
}

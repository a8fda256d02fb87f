package cluster

import "slices"

// LeftISRInShutdown reports whether a replica was in sync until the controlled shutdown of its broker, and hasn't been
// since. It is false if that happened before the KRaft snapshot from which the image was built.
func (im *Image) LeftISRInShutdown(r Replica) bool {
	epoch, left := im.leftInShutdown[r]
	broker := im.Brokers[r.Node]
	return left && broker != nil && broker.Epoch == epoch // a broker gets a new epoch at each startup
}

// noteShutdowns records the replicas that a change removes from the ISR because their brokers are shutting down.
func (im *Image) noteShutdowns(topic UUID, number int32, oldISR, newISR []int32) {
	for _, node := range oldISR {
		broker := im.Brokers[node]
		if broker == nil || !broker.InControlledShutdown || slices.Contains(newISR, node) {
			continue
		}
		if im.leftInShutdown == nil {
			im.leftInShutdown = map[Replica]int64{}
		}
		im.leftInShutdown[Replica{topic, number, node}] = broker.Epoch
	}
}

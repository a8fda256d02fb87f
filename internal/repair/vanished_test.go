package repair

import (
	"testing"
)

func TestAPartitionWithoutATraceIsOnlyCreatedOnRequest(t *testing.T) {
	vanished := func() *scene { return kraft(t, "ab").remove("0/t-0", "0/*-checkpoint").cleanShutdown(0) }
	vanished().plans("lost-partition? 0/t-0").offers(byHand, fromBackup, giveUp)
	vanished().acceptLoss().plans("write-topic-id 0/t-0", "lose 0..-1")
	vanished().fill(0).plans("write-topic-id 0/t-0", "lose 0..-1")
}

func TestFillGivesNothingUpBesideARunningCluster(t *testing.T) {
	s := kraft(t, "ab").newDisk(0).fill(0).leaders("Topic: t Partition: 0 Leader: none Replicas: 0 Isr: 0\n")
	s.plans("lost-partition? 0/t-0")
}

func TestAnOfflinePartitionWaitsForANewDisk(t *testing.T) {
	s := kraft(t, "ab", "ab").newDisk(0).only("0").leaders(offline)
	s.plans("lost-partition? 0/t-0").offers(byHand, "leader-election, topics", copyHere+" --fill", giveUp).recommends("")
	s.acceptLoss().plans("write-topic-id 0/t-0", "lose 0..-1")
}

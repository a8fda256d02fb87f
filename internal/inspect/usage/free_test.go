package usage

import (
	"slices"
	"testing"
)

func TestManyFilesAreSplitOverSeveralCommands(t *testing.T) {
	s := newScene(t)
	s.topic("t", 8*day)
	r := s.scan()
	candidates := r.Partitions[0].free
	first := &candidates[len(candidates)-2]
	for files, commands := range map[int]int{filesPerCommand - 1: 1, filesPerCommand: 2} {
		first.Files = slices.Repeat(first.Files[:1], files)
		if list, _, err := r.Free(1 << 40); len(list) != commands || err != nil {
			t.Errorf("after %d files: %d commands, %v", files, len(list), err)
		}
	}
}

func TestACommandTrustsTheBrokerIfAnyOfItsSegmentsDoes(t *testing.T) {
	for _, first := range []bool{false, true} {
		p := Proposal{inherited: first}
		p.join(&Proposal{inherited: !first})
		if !p.TrustsBroker() {
			t.Errorf("the first segment does: %t", first)
		}
	}
}

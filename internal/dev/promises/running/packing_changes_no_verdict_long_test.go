//go:build long

package running

import "testing"

func TestPackingChangesNoVerdictOnAnyInput(t *testing.T) {
	checkPackingOfImages(t,
		"bank/kraft39-25/data", "bank/zkext4-12/data", "bank/xfs44-02/data", "bank/btrfs44-12-started/data", "bank/xfs44-whole/data",
		"power/xfs-load3/data", "power/xfs-load5/data", "power/ext4-load3/data", "power/ext4-load4/data", "power/xfs39-stopped0/data",
	)
	checkPackingOfZoo(t, 1)
}

func TestAnArchiveShowsEveryFaultOfItsRunningBroker(t *testing.T) {
	checkArchivesOfRunningZoo(t, 1)
	checkArchivesOfRunningExample(t, 1)
}

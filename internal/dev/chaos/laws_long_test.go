//go:build long

package chaos_test

import "testing"

func TestHealthyClusterStays(t *testing.T) { eachDay(t, 1, healthyClusterStays) }

func TestRepairLaws(t *testing.T) { eachDay(t, 4, repairLaws) }

func TestDeletedBeginningComesBack(t *testing.T) { eachDay(t, 3, deletedBeginningComesBack) }

func TestTornEndComesBack(t *testing.T) { eachDay(t, 3, tornEndComesBack) }

func TestOneVerdict(t *testing.T) { eachDay(t, 3, oneVerdict) }

func TestOneRemedy(t *testing.T) { eachDay(t, 2, oneRemedy) }

func TestDeletedRecordsStayDeleted(t *testing.T) {
	eachDayOf(t, purgedKinds(), 12, deletedRecordsStayDeleted)
}

func TestManyPairsOfAccidents(t *testing.T) { eachPairOfAccidents(t, 3, 40) }

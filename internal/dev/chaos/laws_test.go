package chaos_test

import "testing"

// Each law gets one cluster here. The tag long tries it on several days of every kind.
func TestLawsOnOneDay(t *testing.T) {
	const day = 4 // the first that the long tests leave out
	for i, law := range []struct {
		name  string
		check func(*operator, kind)
	}{
		{"repair", repairLaws},
		{"one verdict", oneVerdict},
		{"a healthy cluster stays", healthyClusterStays},
		{"one remedy", oneRemedy},
	} {
		k := kinds[i]
		t.Run(law.name+"/"+k.name, func(t *testing.T) { law.check(newOperator(t, uint64(i)<<32|day, k.Shape), k) })
	}
}

func TestDeletedRecordsOnOneDay(t *testing.T) {
	const day = 12 // the first that the long test leaves out
	k := purgedKinds()[0]
	deletedRecordsStayDeleted(newOperator(t, day, k.Shape), k)
}

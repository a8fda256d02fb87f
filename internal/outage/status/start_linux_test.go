package status_test

import (
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/grants"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// However the broker gets its access, one file that it can't read stops it. Groups that
// nobody named are never a no, and never fail the check.
func TestWaysOfAccess(t *testing.T) {
	grants.TempDir(t, "") // it skips the test where it can't run
	broker := grants.Broker
	whole := &evidence.User{UID: broker.UID, Groups: append([]uint32{broker.GID}, broker.Groups...)}
	for _, way := range grants.Ways {
		s := newScene(t)
		way.Apply(t, s.At("data"))
		expect := func(user *evidence.User, want facts.When) {
			t.Helper()
			s.User = user
			if r := s.status(facts.Options{}); r.Start != want || r.Failing() != (want == facts.No) {
				t.Errorf("%s, user %v: %s (%s), failing %v, want %s", way.Name, user, r.Start, r.Reason, r.Failing(), want)
			}
		}
		expect(nil, facts.Yes)
		expect(whole, facts.Yes)
		if way == grants.Group || way == grants.FSGroup {
			expect(&evidence.User{UID: broker.UID}, facts.Later)
			expect(&evidence.User{UID: broker.UID, Groups: []uint32{broker.GID}}, facts.No)
		}

		const foreign = "data/orders-0/nohup.out"
		s.Write(foreign, "")
		s.Must(os.Chown(s.At(foreign), 0, 0))
		s.Must(os.Chmod(s.At(foreign), 0o600))
		expect(whole, facts.No)
		s.Must(os.Chmod(s.At(foreign), 0o640))
		expect(&evidence.User{UID: broker.UID}, facts.Later)
		if way == grants.ACL {
			expect(nil, facts.Later)
		}
	}
}

package xattr

import (
	"math/rand/v2"
	"testing"
)

// Whichever groups a user is in, an ACL behind a gate admits nobody whom the gate or the original ACL refuses.
func TestBehindAdmitsNobodyElse(t *testing.T) {
	const ids = 4
	random := rand.New(rand.NewPCG(1, 2))
	permission := func() Permissions { return []Permissions{0, MayRead, MayRead}[random.IntN(3)] }
	randomACL := func() ACL {
		a := ACL{Owner: MayRead, Group: permission(), Others: permission()}
		for range random.IntN(3) {
			a.Users = with(a.Users, random.Uint32N(ids), permission())
		}
		for range random.IntN(3) {
			a.Groups = with(a.Groups, random.Uint32N(ids), permission())
		}
		return a
	}
	admitted := 0
	for range 2000 {
		gate := Gate{randomACL(), Owners{random.Uint32N(ids), random.Uint32N(ids)}, MayRead}
		original, owners := randomACL(), Owners{UID: ids, GID: random.Uint32N(ids)}
		narrowed := original.Behind(gate, owners.GID, 0)
		for range 20 {
			uid, groups := random.Uint32N(ids), []uint32{random.Uint32N(2 * ids), random.Uint32N(2 * ids)}
			if !narrowed.Allows(MayRead, owners, uid, groups) {
				continue
			}
			admitted++
			if !gate.Allows(MayRead, gate.Owners, uid, groups) || !original.Allows(MayRead, owners, uid, groups) {
				t.Fatalf("%+v of %v behind %+v is %+v, which admits user %d in %v", original, owners, gate, narrowed, uid, groups)
			}
		}
	}
	if admitted == 0 {
		t.Error("nobody is ever admitted")
	}
}

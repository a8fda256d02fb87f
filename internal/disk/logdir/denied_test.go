package logdir

import "testing"

func TestReaderOtherThan(t *testing.T) {
	for _, c := range []struct {
		file Access
		uid  int
		want string
	}{
		{Access{UID: 1000, Mode: 0o400, Known: true}, 65532, "user 1000, who owns it, or as root"},
		{Access{UID: 1000, Mode: 0o200, Known: true}, 65532, "root"},
		{Access{UID: 0, Mode: 0o400, Known: true}, 65532, "root"},
		{Access{UID: 1000, Mode: 0, Known: true}, 1000, ""},
		{Access{UID: 1000, Mode: 0o400, Known: true}, 0, "user 1000, who owns it, because root may have no privileges on a share"},
		{Access{UID: 1000, Mode: 0, Known: true}, 0, ""},
		{Access{UID: 0, Mode: 0o400, Known: true}, 0, ""},
		{Access{}, 65532, ""},
	} {
		if got := c.file.userOtherThan(c.uid, ownerMayRead); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

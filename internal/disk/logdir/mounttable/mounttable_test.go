package mounttable

import "testing"

// The lines for NFS and SMB are modelled on those that Linux 6.1 shows.
func TestWhichMountsKeepLocksLocal(t *testing.T) {
	table := Parse(`1 0 8:1 / / rw - ext4 /dev/sda1 rw
2 1 0:36 / /efs rw,relatime - nfs4 server:/srv rw,vers=4.1,hard,local_lock=none,addr=10.9.1.1
3 1 0:37 / /nolock rw,relatime - nfs server:/srv rw,vers=3,hard,nolock,proto=tcp,local_lock=all,addr=10.9.1.1
4 1 0:38 / /posix rw,relatime - nfs server:/srv rw,vers=3,hard,local_lock=posix
5 1 0:39 / /flock rw,relatime - nfs server:/srv rw,vers=3,hard,local_lock=flock
6 1 0:40 / /all rw,relatime - nfs4 server:/srv rw,vers=4.1,hard,local_lock=all
7 1 0:41 / /azure rw,relatime - cifs //server/nobrl rw,vers=3.1.1,username=nobrl,mapposix,mfsymlinks
8 1 0:42 / /my\040share rw,relatime shared:1 - cifs //server/share rw,vers=3.1.1,mapposix,nobrl,mfsymlinks
9 8 8:2 / /my\040share/disk rw - xfs /dev/sda2 rw
10 1 0:43 / /auto rw - autofs systemd-1 rw,fd=40
11 10 0:44 / /auto rw - smb3 //server/share rw,nobrl
12 1 0:45 / /lustre rw - lustre server@tcp:/fs rw,localflock
`)
	for path, want := range map[string]string{
		"/var/lib/kafka":      "",
		"/efs/data":           "",
		"/nolock/data":        "nolock",
		"/nolock":             "nolock",
		"/nolock2/data":       "",
		"/posix/data":         "local_lock=posix",
		"/flock/data":         "",
		"/all/data":           "local_lock=all",
		"/azure/data":         "",
		"/my share/data":      "nobrl",
		"/my share/disk/data": "",
		"/auto/data":          "nobrl",
		"/lustre/data":        "localflock",
	} {
		if got := table.At(path).LocalLockOption(); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}

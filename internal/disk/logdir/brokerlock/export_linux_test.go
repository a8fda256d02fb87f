package brokerlock

import "testing"

// HideLockTable makes /proc/locks skip all of its lines until the test ends.
func HideLockTable(t *testing.T) {
	replaceLockTable(t, func() (string, bool) { return "", false })
}

// CompleteLockTable makes /proc/locks list all locks of some processes until the test ends, whatever else the machine locks meanwhile.
func CompleteLockTable(t *testing.T, processes ...Process) {
	replaceLockTable(t, func() (table string, isOnePiece bool) {
		for _, process := range processes {
			files, _ := process.OpenFiles() // it may have exited
			for _, file := range files {
				table += file.details()
			}
		}
		return table, true
	})
}

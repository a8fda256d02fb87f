package serverlog

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

// The zeros that logrotate's copytruncate leaves change neither the choice and order of files, nor the diagnosis.
func TestLeadingZerosAreIgnored(t *testing.T) {
	const failure = "[2026-01-02 10:00:00,000] ERROR java.io.IOException: Too many open files\n"
	for _, name := range []string{"server.log", "kafka.log", "kafkaServer.out"} {
		dir := t.TempDir()
		var want *Diagnosis
		for _, zeros := range []int{0, 2, 31, 32, longestPrefix, 4095, 4096, 4097, mostText, 3*mostText + 1} {
			write := func(name, text string) string {
				path := filepath.Join(dir, name)
				if err := os.WriteFile(path, append(make([]byte, zeros), text...), 0o600); err != nil {
					t.Fatal(err)
				}
				return path
			}
			files := []string{
				write(name+".1", "[2026-01-01 10:00:00,000] INFO first\n"),
				write(name+".2", failure),
				write(name, "[2026-01-03 10:00:00,000] INFO last\n"),
			}
			write("empty.log", "")
			write("binary.log", "\x01\x02\x00\x00"+failure)
			write("00000000000000000000.log", failure)
			if logs, err := Logs(t.Context(), dir); err != nil || !reflect.DeepEqual(logs, [][]string{files}) {
				t.Errorf("%s after %d zeros: %v, %v", name, zeros, logs, err)
			}
			got, err := ReadFiles(t.Context(), files, nil)
			if zeros == 0 {
				want = got
			}
			if err != nil || len(got.Causes) != 1 || !reflect.DeepEqual(got, want) {
				t.Errorf("%s after %d zeros: %+v, %v", name, zeros, got, err)
			}
			if IsTextLog(files[1]) != (zeros == 0) {
				t.Errorf("%s after %d zeros: Is must reject exactly what may be a damaged segment", name, zeros)
			}
		}
	}
}

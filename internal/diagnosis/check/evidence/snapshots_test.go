package evidence

import "testing"

func TestForgetsProducers(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*producerFiles)
		want   bool
	}{
		"the snapshots were deleted":         {func(*producerFiles) {}, true},
		"after a crash, the log is replayed": {func(f *producerFiles) { f.cleanShutdown = false }, false},
		"a snapshot is left":                 {func(f *producerFiles) { f.hasSnapshot = true }, false},
		"no batch has a producer":            {func(f *producerFiles) { f.hasProducers = false }, false},
		"all records were purged":            {func(f *producerFiles) { f.logStart = 45 }, false},
		"all records but one were purged":    {func(f *producerFiles) { f.logStart = 44 }, true},
	} {
		files := producerFiles{cleanShutdown: true, hasProducers: true, logEnd: 45}
		c.change(&files)
		if got := files.forgetsProducers(); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

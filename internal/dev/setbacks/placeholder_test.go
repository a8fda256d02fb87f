package setbacks

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// Earlier releases ended every log that had lost its end with an empty batch. They put that batch into a new segment if they had
// truncated the old one in place.
func TestAnEmptyPlaceholderAtTheEndOfTheUploadsIsRemoved(t *testing.T) {
	const partition = uploadsTopic + "-0"
	for _, inNewSegment := range []bool{false, true} {
		t.Run(fmt.Sprint("in a new segment: ", inNewSegment), func(t *testing.T) {
			n := newSingleNode(t, true)
			before := readReplica(t, n.disks(), partition)
			log := n.files(partition, "*.log")[0]
			content := read(t, log)
			if inNewSegment {
				log, content = filepath.Join(filepath.Dir(log), fmt.Sprintf("%020d.log", before.end)), nil
			}
			lastLost := before.end + 2
			placeholder := logcheck.EmptyPlaceholder(lastLost, int32(before.epochAt(lastLost)), 1_800_000_000_000)
			must(t, os.WriteFile(log, append(content, placeholder...), 0o644))

			if answer := n.status(); answer.Start == "yes" || !strings.Contains(answer.Reason, "hangs at an empty batch") {
				t.Errorf("before the repair: %+v", answer)
			}
			n.followAdvice()
			n.checkListOfUploads(partition)
			if after := readReplica(t, n.disks(), partition); len(after.records) != len(before.records) {
				t.Errorf("the log has %d of its %d records", len(after.records), len(before.records))
			}
		})
	}
}

package salvage

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// This file writes NAME.manifest.ndjson, with one Event on each line.

const (
	manifestSuffix = ".manifest.ndjson"
	// manifestVersion is in the summary, which is the last line. A manifest without a
	// version is read like version 1.
	manifestVersion = 1
)

// manifest writes the events of a partition to its manifest file, and passes them on to Options.Tell.
type manifest struct {
	tell    func(Event) error
	encoder *json.Encoder
	// provisional keeps events from Options.Tell while the partition may have to be salvaged again, or not at all. That
	// happens if records that were already copied turn out to lack their marker.
	provisional bool
	held        []Event // not yet passed to tell
	// added counts the events of this attempt, and told the events that tell has received in all attempts.
	// A second attempt repeats the first events, and must not pass them on twice.
	added, told int
}

// begin starts an attempt with a new manifest file in set, the group of output files. Only the callback and the
// count of the events that it has already received carry over from an earlier attempt.
func (m *manifest) begin(set *place.Set, name string) error {
	file, err := set.Create(name + manifestSuffix)
	*m = manifest{tell: m.tell, encoder: json.NewEncoder(file), told: m.told}
	return err
}

func (m *manifest) add(e Event) error {
	m.added++
	if m.added > m.told {
		m.held = append(m.held, e)
	}
	err := m.encoder.Encode(e)
	for ; err == nil && !m.provisional && len(m.held) > 0; m.held = m.held[1:] {
		m.told++
		err = m.tell(m.held[0])
	}
	return err
}

// checkManifest refuses to resume a run of a newer kafsck, because this release may be unable to complete
// its result. It also refuses to add original data to a redacted result. A missing or damaged manifest is accepted.
func checkManifest(fsys *logdir.FS, path string, redacts bool) error {
	var summary struct {
		Version  int  `json:"version"`
		Redacted bool `json:"redacted"`
	}
	if f, size, err := fsys.OpenFile(path); err == nil {
		defer f.Close()
		tail := make([]byte, min(size, 64<<10))
		n, _ := f.ReadAt(tail, size-int64(len(tail)))
		tail = bytes.TrimSpace(tail[:n])
		_ = json.Unmarshal(tail[bytes.LastIndexByte(tail, '\n')+1:], &summary)
	}
	if summary.Version > manifestVersion {
		return fmt.Errorf("%s: a salvage manifest of version %d, but this kafsck reads up to version %d: use a newer kafsck", path, summary.Version, manifestVersion)
	}
	if summary.Redacted && !redacts {
		return fmt.Errorf("%s: the earlier run used --redact, and this one would add the original data. Name another directory", path)
	}
	return nil
}

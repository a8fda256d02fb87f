//go:build kafka

package damage

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Kafka serves the right batch at the offset at which kafsck lets a consumer continue. If that is later than the first
// intact batch, Kafka doesn't serve the offset before it.
func TestAConsumerCanContinueWhereAFindingSays(t *testing.T) {
	k := oracle.Open(t)
	dir := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	log := filepath.Join(dir, "00000000000000000450.log")
	intact, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	var positions []int64
	for b := range recordbatch.Headers(bytes.NewReader(intact), int64(len(intact)), 0) {
		positions = append(positions, b.Position)
	}
	fetch := func(content []byte, offset int64) string {
		filetest.Put(t, log, content)
		return strings.Join(k.Answers(dir, []int64{offset}, []int64{0})["fetches"], "")
	}
	delayed := 0
	for name, damage := range map[string]func(batch []byte){
		"a record":           func(b []byte) { b[recordbatch.HeaderSize+3] ^= 1 },
		"the length":         func(b []byte) { b[11] ^= 1 },
		"the header":         func(b []byte) { clear(b[:recordbatch.HeaderSize]) },
		"a high base offset": func(b []byte) { b[5] ^= 1 },
		"a low base offset":  func(b []byte) { binary.BigEndian.PutUint64(b, binary.BigEndian.Uint64(b)-2) },
	} {
		for _, position := range []int64{positions[3], positions[20], positions[len(positions)-2]} {
			damaged := bytes.Clone(intact)
			damage(damaged[position:])
			filetest.Put(t, log, damaged)
			detail := firstDetail(t, dir)
			where := fmt.Sprint(name, " at ", position)
			resume := *detail.ContinueOffset
			if detail.ResumeOffset != nil {
				resume = *detail.ResumeOffset
				delayed++
				if fetch(damaged, resume-1) == fetch(intact, resume-1) {
					t.Errorf("%s: Kafka already serves offset %d", where, resume-1)
				}
			}
			if got, want := fetch(damaged, resume), fetch(intact, resume); got != want {
				t.Errorf("%s: Kafka serves %q instead of %q", where, got, want)
			}
		}
	}
	if delayed == 0 {
		t.Error("no damage has kept a consumer from an intact batch")
	}
}

// firstDetail returns the details of the first finding of sanity-check.
func firstDetail(t *testing.T, dir string) finding.Detail {
	stdout, _, _ := cmdtest.Run(t, "sanity-check", "--format", "json", dir)
	var first struct{ Detail finding.Detail }
	if err := json.NewDecoder(bytes.NewReader(stdout)).Decode(&first); err != nil || first.Detail.ContinueOffset == nil {
		t.Fatalf("%v: %s", err, stdout)
	}
	return first.Detail
}

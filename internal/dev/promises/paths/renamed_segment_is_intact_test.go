//go:build unix

package paths

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// An intact segment is intact under any name, beside any other download, and from a pipe.
func TestARenamedSegmentHasNoFinding(t *testing.T) {
	for _, partition := range []string{"kafka-4.4.0/closed/many-0", "legacy/0.9.0.1/closed/gzip-0", "legacy/0.10.2.2/closed/gzip-0"} {
		logs, _ := filepath.Glob(fixture.Copy(t, partition) + "/*.log")
		log, digits := filetest.Content(t, logs[1]), strings.TrimSuffix(filepath.Base(logs[1]), ".log")
		_, want := cmdtest.WithInput(t, nil, "sanity-check", "--notes", filetest.Saved(t, filepath.Join(t.TempDir(), digits+".log"), log))
		if code, got := cmdtest.WithInput(t, log, "sanity-check", "--notes", "-"); code != cmdtest.ExitOK || got != want {
			t.Errorf("%s from a pipe: exit %d\n%s", partition, code, got)
		}
		downloads := t.TempDir()
		for _, name := range []string{"3.log", "2.log", digits + " (1).log", digits + " - Copy.log", digits + ".log.txt", "b2-" + digits + ".LOG", "copy.log", "segment"} {
			path := filetest.Saved(t, filepath.Join(downloads, name), log)
			if code, got := cmdtest.WithInput(t, nil, "sanity-check", "--notes", path); code != cmdtest.ExitOK || got != want {
				t.Errorf("%s as %s: exit %d\n%s", partition, name, code, got)
			}
			if code, got := cmdtest.WithInput(t, nil, "dump", path); code != cmdtest.ExitOK {
				t.Errorf("dump of %s as %s: exit %d\n%.500s", partition, name, code, got)
			}
		}
	}
}

func TestRenamedFilesMeetOnlyTheirOwn(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed/many-0")
	const first, second = "/00000000000000000000", "/00000000000000000450"
	log := filetest.Saved(t, dir+first+" (1).log", filetest.Content(t, dir+first+".log"))
	index := filetest.Saved(t, dir+first+" (1).index", filetest.Content(t, dir+first+".index"))
	filetest.Saved(t, dir+first+".log", filetest.Content(t, dir+second+".log")[1:])
	if code, said := cmdtest.WithInput(t, nil, "index", index); code != cmdtest.ExitOK || !strings.Contains(said, ": matches") {
		t.Errorf("with its own log: exit %d\n%s", code, said)
	}
	filetest.Saved(t, index, bytes.Repeat([]byte{0, 0, 0, 1}, 2))
	if code, said := cmdtest.WithInput(t, nil, "sanity-check", index); code != cmdtest.ExitDamage {
		t.Errorf("a wrong index: exit %d\n%s", code, said)
	}
	if code, said := cmdtest.WithInput(t, nil, "rebuild-index", "--in-place", log); code != cmdtest.ExitOK || !strings.Contains(said, "(1).index was damaged") {
		t.Errorf("rebuild-index: exit %d\n%s", code, said)
	}
	damaged := filetest.Content(t, log)
	damaged[100]++
	if code, said := cmdtest.WithInput(t, nil, "sanity-check", filetest.Saved(t, dir+"/copy.log", damaged)); code != cmdtest.ExitDamage || !strings.Contains(said, "1 error; ") {
		t.Errorf("a damaged first batch: exit %d\n%s", code, said)
	}
}

// redpandaBatch returns a batch without records, with the header that Redpanda's
// batch_header_to_disk_iobuf writes: its own checksum, the size, the base offset, the type.
func redpandaBatch() []byte {
	header := make([]byte, 61)
	binary.LittleEndian.PutUint32(header[4:], 61)
	header[16] = 1
	binary.LittleEndian.PutUint32(header, crc32.Checksum(header[4:], crc32.MakeTable(crc32.Castagnoli)))
	return header
}

func TestRedpandaIsAnotherFormat(t *testing.T) {
	data := t.TempDir()
	segment := filetest.Saved(t, data+"/kafka/orders/0_12/0-1-v1.log", redpandaBatch())
	for _, path := range []string{
		segment, filepath.Dir(segment), data, "-",
		filetest.Saved(t, t.TempDir()+"/copy.log", redpandaBatch()),
		filepath.Dir(filetest.Saved(t, t.TempDir()+"/orders-0/120-3-v2.log", []byte("any header"))),
	} {
		for _, command := range []string{"sanity-check", "status", "dump"} {
			if code, said := cmdtest.WithInput(t, redpandaBatch(), command, path); code != cmdtest.ExitFailed || !strings.Contains(said, "Redpanda") || strings.Contains(said, "damaged") {
				t.Errorf("%s %s: exit %d\n%s", command, path, code, said)
			}
		}
	}
}

func TestSchemasFromStandardInput(t *testing.T) {
	log := filetest.Saved(t, t.TempDir()+"/t-0/00000000000000000000.log", batchtest.NewBatch(0, 1, batchtest.KV("k", "\x00\x00\x00\x00\x01\x0e")).Encode())
	const export = `[{"subject":"t-value","version":1,"id":1,"schema":"\"int\""}]`
	for _, in := range []string{export, "\ufeff" + export, "\n" + export + "\n[]"} {
		if code, said := cmdtest.WithInput(t, []byte(in), "dump", "--schemas", "-", "--print-data-log", log); code != cmdtest.ExitOK || !strings.Contains(said, "payload: 7") {
			t.Errorf("%q: exit %d\n%s", in, code, said)
		}
	}
	if code, said := cmdtest.WithInput(t, []byte(`{"error_code":401}`), "dump", "--schemas", "-", log); code != cmdtest.ExitFailed || !strings.Contains(said, "not an answer of GET /schemas") {
		t.Errorf("an error of the registry: exit %d\n%s", code, said)
	}
}

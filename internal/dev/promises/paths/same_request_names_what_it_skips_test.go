//go:build unix

package paths

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A search or an export prints a matching record, or names its directory or its file on stderr, or fails. An export also warns
// if it repeats records. Live data alone gets no note.

// storedRecord is a record of a drawn cluster. Its value is unique, even among the copies of its partition.
type storedRecord struct {
	value, topic, log string
	partition         string
	offset            int64
	isLive            bool // a broker serves it from this log
}

// drawnCluster has the log dirs b1 and b2 below top.
type drawnCluster struct {
	top     string
	records []storedRecord
}

const recordsPerLog = 3

// writePartition writes a directory with two logs, of which the first one may have a suffix such as .deleted.
func (c *drawnCluster) writePartition(t *testing.T, broker, partition, dirSuffix, logSuffix string) {
	for base, suffix := range []string{logSuffix, ""} {
		base := int64(base * recordsPerLog)
		log := filepath.Join(c.top, broker, partition+dirSuffix, batchtest.FileName(base, ".log"+suffix))
		var data []byte
		for offset := base; offset < base+recordsPerLog; offset++ {
			topic, _, _ := strings.Cut(partition, "-")
			value := fmt.Sprintf("<%d>", len(c.records))
			c.records = append(c.records, storedRecord{value, topic, log, partition, offset, dirSuffix == "" && suffix == ""})
			data = batchtest.NewBatch(offset, 1000, batchtest.KV(fmt.Sprint("key", offset%recordsPerLog), value)).Append(data)
		}
		filetest.Saved(t, log, data)
	}
}

// drawCluster sets aside at most three directories or logs, so that a note has room for all of their names.
func drawCluster(t *testing.T, random *rand.Rand, setAside int) *drawnCluster {
	c := &drawnCluster{top: t.TempDir()}
	brokers := []string{"b1", "b2"}
	isSetAside := random.Perm(len(lawPartitions))[:setAside]
	for i, partition := range lawPartitions {
		broker, logSuffix := brokers[i%2], ""
		if slices.Contains(isSetAside, i) {
			switch marker := []string{"delete", "future", "stray", "", ""}[random.IntN(5)]; marker {
			case "":
				logSuffix = []string{".deleted", ".cleaned"}[random.IntN(2)]
			default:
				c.writePartition(t, broker, partition, fmt.Sprintf(".%032x-%s", i, marker), "")
				if isOnlyCopy := random.IntN(3) > 0; isOnlyCopy {
					continue
				}
			}
		}
		c.writePartition(t, broker, partition, "", logSuffix)
		if hasReplica := random.IntN(4) == 0; hasReplica {
			c.writePartition(t, brokers[1-i%2], partition, "", "")
		}
	}
	for i, broker := range brokers {
		filetest.Saved(t, filepath.Join(c.top, broker, "meta.properties"), fmt.Appendf(nil, "version=0\nbroker.id=%d\n", i))
	}
	return c
}

// coveredRequest is a dump together with the records that it asks for.
type coveredRequest struct {
	flags, paths []string
	isExport     bool
	wanted       []storedRecord
}

func (c *drawnCluster) drawRequest(random *rand.Rand) (r coveredRequest) {
	searches := []struct {
		flags   string
		matches func(storedRecord) bool
	}{
		{"--key key1", func(r storedRecord) bool { return r.offset%recordsPerLog == 1 }},
		{"--from-offset 1 --to-offset 4", func(r storedRecord) bool { return 1 <= r.offset && r.offset <= 4 }},
		{"--committed", func(storedRecord) bool { return true }},
	}
	formats := []string{"-J", `-f %s\n`, "--print-data-log -f table", "--print-data-log", "-f json"}
	patterns := []string{"b?", "b1", "b?/*", "b2/*/", "b?/apples-*", "b?/*/*", "b?/*/*.log*", "b1/apples-0*/*"}
	search, format, topic := searches[random.IntN(len(searches))], random.IntN(len(formats)), []string{"", "apples", "pears"}[random.IntN(3)]

	r.flags, r.isExport = strings.Fields(search.flags+" "+formats[format]), format < 2
	if topic != "" {
		r.flags = append(r.flags, "--topic", topic)
	}
	r.paths = expand(c.top, patterns[random.IntN(len(patterns))])
	for _, record := range c.records {
		isGiven := slices.ContainsFunc(r.paths, func(path string) bool { return strings.HasPrefix(record.log+"/", path+"/") })
		if isGiven && (topic == "" || topic == record.topic) && search.matches(record) {
			r.wanted = append(r.wanted, record)
		}
	}
	return r
}

var storedValue = regexp.MustCompile(`<\d+>`)

// brokenBy runs a request, and returns how its answer breaks the law, or "".
func (c *drawnCluster) brokenBy(t *testing.T, r coveredRequest) string {
	stdout, stderr, exit := cmdtest.Run(t, slices.Concat([]string{"dump"}, r.flags, r.paths)...)
	printed, notes := storedValue.FindAllString(string(stdout), -1), string(stderr)
	hasLive := slices.ContainsFunc(r.wanted, func(record storedRecord) bool { return record.isLive })
	if exit == cmdtest.ExitFailed && !hasLive && printed == nil {
		return ""
	}
	if exit != cmdtest.ExitOK || len(r.wanted) > 0 && printed == nil {
		return fmt.Sprintf("exit %d with %d records: %s", exit, len(printed), notes)
	}
	shown, places := 0, map[string]bool{}
	for _, record := range r.wanted {
		switch isNamed := strings.Contains(notes, record.log) || strings.Contains(notes, filepath.Dir(record.log)+" ") ||
			strings.Contains(notes, filepath.Dir(record.log)+","); {
		case slices.Contains(printed, record.value):
			shown++
			places[fmt.Sprint(record.partition, "@", record.offset)] = true
		case record.isLive:
			return record.log + " is served, but missing: " + notes
		case !isNamed:
			return record.log + " is skipped in silence: " + notes
		}
	}
	needsWarning := r.isExport && len(places) < shown
	isAllLive := !slices.ContainsFunc(c.records, func(record storedRecord) bool { return !record.isLive })
	switch {
	case shown != len(printed):
		return "it prints records that it wasn't asked for, or prints some twice"
	case needsWarning != strings.Contains(notes, "may repeat records"):
		return fmt.Sprintf("%d records at %d offsets: %s", shown, len(places), notes)
	case isAllLive && !needsWarning && notes != "":
		return "a needless note: " + notes
	case strings.Count(notes, "doesn't serve") > 1:
		return "more than one line about skipped data: " + notes
	}
	return ""
}

func TestADumpNamesWhatItSkipsOrRepeats(t *testing.T) {
	for seed := range fixture.Seeds(t, 12) {
		random := rand.New(rand.NewPCG(seed, 2))
		c := drawCluster(t, random, int(seed%4))
		for range 40 {
			if r := c.drawRequest(random); len(r.paths) > 0 {
				if fault := c.brokenBy(t, r); fault != "" {
					t.Errorf("seed %d: dump %q %q: %s", seed, r.flags, r.paths, fault)
				}
			}
		}
	}
}

// A folder of copies has a partition that somebody has renamed, which a pattern finds too.
func TestARenamedDirectoryNeitherEscapesASelectionNorRepeatsInSilence(t *testing.T) {
	for _, suffix := range []string{".bak", "_old", "-copy", " (1)", "~"} {
		c := &drawnCluster{top: t.TempDir()}
		c.writePartition(t, "saved", "apples-0", "", "")
		c.writePartition(t, "saved", "pears-0", "", "")
		renamed := filepath.Join(c.top, "saved", "pears-0"+suffix)
		filetest.Must(t, os.CopyFS(renamed, os.DirFS(filepath.Join(c.top, "saved", "pears-0"))))
		for _, pattern := range []string{"saved/*", "saved/*/*.log"} {
			stdout, stderr, exit := cmdtest.Run(t, append([]string{"dump", "-J", "--topic", "apples"}, expand(c.top, pattern)...)...)
			if count := len(storedValue.FindAll(stdout, -1)); count != 2*recordsPerLog || exit != cmdtest.ExitOK || !strings.Contains(string(stderr), renamed) {
				t.Errorf("%s with %q: exit %d with %d records: %s", pattern, suffix, exit, count, stderr)
			}
			cmdtest.ExpectOutput(t, cmdtest.ExitOK, "warning: the output may repeat records, because it has pears-0 from",
				append([]string{"dump", "-J", "--quiet"}, expand(c.top, pattern)...)...)
		}
	}
}

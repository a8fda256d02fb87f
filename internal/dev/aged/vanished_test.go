package aged_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// removals returns each file of a replica, each segment with all its files, and the directory.
func removals(r *aged.Replica) (all [][]string) {
	for _, file := range raw.Files(r.Path, "") {
		all = append(all, []string{file})
		if name, isLog := strings.CutSuffix(file, ".log"); isLog {
			segment, _ := filepath.Glob(name + ".*")
			all = append(all, segment)
		}
	}
	return append(all, []string{r.Path})
}

// without takes paths away while check runs.
func (o operator) without(paths []string, check func()) {
	away := filepath.Join(o.Root, "away") // on the same file system
	o.must(os.MkdirAll(away, 0o755))
	for _, path := range paths {
		o.must(os.Rename(path, filepath.Join(away, filepath.Base(path))))
	}
	check()
	for _, path := range paths {
		o.must(os.Rename(filepath.Join(away, filepath.Base(path)), path))
	}
}

func (o operator) must(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

// warnsOf reports whether the broker of a replica, seen alone, gets less than a plain yes for it.
func (o operator) warnsOf(r *aged.Replica) bool {
	status := o.on(o.Dirs(r.Node), "status", "--full", "--all")
	namesIt := func(l line) bool { return l.Partition == r.Partition && l.Severity != "info" }
	return status.of("status")[0].Start != "yes" || slices.ContainsFunc(status.of("problem"), namesIt)
}

// isStatedLimit reports whether docs/dev/lost-records.md says that one replica can't show the loss of a segment.
func (o operator) isStatedLimit(r *aged.Replica, was *aged.Log, logs []string, removed []string) bool {
	at := slices.IndexFunc(logs, func(log string) bool { return slices.Contains(removed, log) })
	isMiddle := at > 0 && at < len(logs)-1
	if isMiddle && (was.Gaps() || was.CleanedTo > 0) {
		return true
	}
	isExcused := func(l line) bool {
		return l.Code == "records-uncertain" && strings.Contains(l.Message, "retention was due")
	}
	return at == 0 && slices.ContainsFunc(o.on([]string{r.Path}, "sanity-check", "--notes").of("finding"), isExcused)
}

// removeEach checks the law for one replica, and returns how many removals cost a record.
func (o operator) removeEach(r *aged.Replica) (losses int) {
	was, logs := r.Load(), raw.Files(r.Path, ".log")
	served := was.Served(was.CleanedTo > 0, was.Start)
	for _, removed := range removals(r) {
		o.without(removed, func() {
			var left []int64
			if removed[0] != r.Path {
				left = r.Load().Served(false, was.Start)
			}
			isLost := func(offset int64) bool { _, found := slices.BinarySearch(left, offset); return !found }
			if !slices.ContainsFunc(served, isLost) {
				return
			}
			losses++
			if !o.warnsOf(r) && !o.isStatedLimit(r, was, logs, removed) {
				o.Errorf("a plain yes without %s", o.short(fmt.Sprint(removed)))
			}
		})
	}
	return losses
}

// A broker with a metadata.log.dir of its own is healthy in any part.
func TestAMetadataDirectoryAloneIsQuiet(t *testing.T) {
	o := operator{t, aged.Copy{Life: aged.Quiet1, Name: "02-stopped"}.Lay(t)}
	data, metadata := o.Dirs(1)[0], filepath.Join(o.Root, "1", "metadata")
	o.must(os.Mkdir(metadata, 0o755))
	o.must(os.Rename(filepath.Join(data, "__cluster_metadata-0"), filepath.Join(metadata, "__cluster_metadata-0")))
	var ids []string
	for id := range strings.Lines(string(raw.Read(filepath.Join(data, "meta.properties")))) {
		if strings.HasPrefix(id, "directory.id=") {
			id = "directory.id=x2AHPKOlQt2v2AqQaVgsLg\n"
		}
		ids = append(ids, id)
	}
	o.must(os.WriteFile(filepath.Join(metadata, "meta.properties"), []byte(strings.Join(ids, "")), 0o644))
	for _, dirs := range [][]string{{metadata}, {data}, {metadata, data}, append(o.Dirs(2, 3), metadata)} {
		o.requireNoError(dirs, "status", "--full")
		plan := o.on(dirs, "repair")
		o.requireNoStep(dirs, plan)
		// Alone, it looks like a new disk too, so the plan may ask the cluster.
		repairs := func(c choice) bool { return strings.Contains(c.Command, "kafsck repair") }
		o.complain(dirs, slices.DeleteFunc(plan.of("repair-decision"), func(l line) bool { return !slices.ContainsFunc(l.Choices, repairs) }))
	}
}

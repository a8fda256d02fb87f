package rebuild_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/rebuild"
)

const metadataLog = "__cluster_metadata-0/00000000000000000000.log"

// addMetadata copies the metadata log of the example, which has the topic orders but not t.
func (b broker) addMetadata() {
	const example = "../testdata/example"
	dir := filepath.Dir(metadataLog)
	b.must(os.CopyFS(filepath.Join(b.root, dir), os.DirFS(filepath.Join(example, dir))))
	b.write(filepath.Join(b.root, "meta.properties"), read(b, example, "meta.properties"))
}

// guess rebuilds a partition without giving an interval.
func (b broker) guess(partition string) (plans []*rebuild.Plan) {
	for plan, err := range rebuild.Paths(b.Context(), []string{filepath.Join(b.root, partition)}, rebuild.Options{}) {
		b.must(err)
		plans = append(plans, plan)
	}
	return plans
}

func TestIntervalComesFromValidIndexes(t *testing.T) {
	b := draw(t, "aaaaaaaaaaaa|aaaaaaaaaaaa")
	plans := b.guess("t-0")
	if got := filesThat(plans, differ); got != "" || plans[0].Settings.IntervalSource != "indexes" {
		t.Errorf("with %+v, these differ: %s", plans[0].Settings, got)
	}
}

func TestTopicThatTheMetadataLacksIsNotedOnce(t *testing.T) {
	b := draw(t, "aaa|aaa")
	b.addMetadata()
	b.remove("*.index")
	if notes := notesOf(b.guess("t-0")); len(notes) != 1 || !strings.Contains(notes[0], "doesn't have the topic") {
		t.Errorf("got %q", notes)
	}
	if notes := notesOf(b.mustRebuild(rebuild.Options{Interval: 4096})); len(notes) > 0 {
		t.Errorf("with a given interval: %q", notes)
	}
}

func TestTopicThatTheMetadataHasNeedsNoNote(t *testing.T) {
	example := broker{T: t, root: "../testdata/example"}
	if plans := example.guess("orders-0"); filesThat(plans, differ) == "" || len(notesOf(plans)) > 0 {
		t.Errorf("%q differ, notes: %q", filesThat(plans, differ), notesOf(plans))
	}
}

func TestSettingsAreNotQuestionedIfTheOffsetIndexAgrees(t *testing.T) {
	b := drawWithValue(t, "aaa", largeValue)
	b.addMetadata()
	b.remove("*.timeindex")
	if notes := notesOf(b.guess("t-0")); len(notes) > 0 {
		t.Errorf("got %q", notes)
	}
}

func TestMetadataLogHasNoTopicSettings(t *testing.T) {
	b := draw(t, "a")
	b.addMetadata()
	b.remove("../__cluster_metadata-0/*.index")
	if notes := notesOf(b.guess("__cluster_metadata-0")); len(notes) > 0 {
		t.Errorf("got %q", notes)
	}
}

func TestNewerClusterAllowsOnlyADryRun(t *testing.T) {
	b := draw(t, "aaa")
	b.addMetadata()
	b.remove("*.index")
	const logEnd = 57
	log, _ := cluster.AppendRecords(read(t, b.root, metadataLog), logEnd, 1, 1, []cluster.Record{cluster.FeatureRecord("metadata.version", 999)})
	b.write(filepath.Join(b.root, metadataLog), log)
	b.mustRebuild(rebuild.Options{})
	if plans, err := b.rebuild(rebuild.Options{InPlace: true}); !errors.Is(err, store.ErrNewer) || len(plans) > 0 {
		t.Errorf("%d plans, and the error %v", len(plans), err)
	}
	if got := filesThat(b.mustRebuild(rebuild.Options{InPlace: true, AllowNewer: true}), areWritten); got != "0.index" {
		t.Errorf("with AllowNewer, wrote %q", got)
	}
}

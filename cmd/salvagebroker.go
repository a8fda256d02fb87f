package cmd

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/place"
	"github.com/kafsck/kafsck/internal/salvage"
	"github.com/kafsck/kafsck/internal/salvage/rescue"
)

// salvageBrokerObject reports that Kafka can start on the result.
type salvageBrokerObject struct {
	Type      string `json:"type"`
	Directory string `json:"directory"`
	Topics    int    `json:"topics"`
	Server    string `json:"server"` // its configuration
	Readme    string `json:"readme"`
}

// broker turns the result into a log dir on which Kafka can start, unless it is the
// metadata log of a cluster.
func (r *salvageRenderer) broker(ctx context.Context, out *place.Dir, jobs []salvage.Job, sources []string) error {
	written := 0
	for i := range jobs {
		if name, _ := logdir.ParsePartitionDir(jobs[i].Name); name.Topic == logdir.MetadataTopic {
			return nil
		}
		there, err := out.Has(jobs[i].Name)
		if err != nil {
			return err
		}
		if there {
			written++
		}
	}
	if written == 0 {
		return nil
	}
	topics, err := rescue.Write(ctx, out, sources, r.e.global.workers)
	if err != nil || len(topics) == 0 {
		return err
	}
	directory := filepath.Clean(out.Path(""))
	switch r.e.format {
	case formatJSON:
		r.e.object(salvageBrokerObject{"salvage-broker", directory, len(topics), out.Path("server.properties"), out.Path("README.txt")})
	case formatText:
		r.e.line("next: Kafka starts on %s, and copies its topics into another cluster: see %s", quoted(directory), quoted(out.Path("README.txt")))
	}
	return nil
}

// tellAbsent reports partitions that a log dir doesn't have. If it has others of
// the same topic, the missing ones are on other brokers.
func tellAbsent(e *emitter, path string, fitted, absent []salvage.Job) {
	topic := func(name string) string {
		dir, _ := logdir.ParsePartitionDir(name)
		return dir.Topic
	}
	for i := range absent {
		name := absent[i].Name
		if slices.ContainsFunc(fitted, func(job salvage.Job) bool { return topic(job.Name) == topic(name) }) {
			e.note("%s: has no %s; another broker must have it, or the topic was created with too few partitions", quoted(path), quoted(name))
		} else {
			e.failed(fmt.Errorf("%s: has no %s: create the topic first, with as many partitions as it had", path, name))
		}
	}
}

// fitted describes how to put the result in place.
func (r *salvageRenderer) fitted(jobs []salvage.Job, out *place.Dir) {
	if r.e.format != formatText || len(jobs) == 0 {
		return
	}
	r.e.line("next: if other brokers have replicas, repeat this with the log dir of each: a leader truncates the logs of its followers.")
	r.e.line("Stop all of these brokers. Then put the new directories in place:")
	for i := range jobs {
		at, written := absolute(jobs[i].Fit.Path), absolute(out.Path(jobs[i].Name))
		r.e.line("  mv %s %s && cp -a %s %s", quoted(shell.Path(at)), quoted(shell.Path(written+".replaced")), quoted(shell.Path(written)), quoted(shell.Path(at)))
	}
}

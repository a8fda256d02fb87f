package setbacks

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/pasted"
)

// singleNode is a copy of a tiered node without other replicas, together with the operator who follows kafsck's advice for it.
type singleNode struct {
	*testing.T
	ctx     context.Context
	root    string
	crashed bool
	// downloads means that the operator fetches the remote segments that kafsck asks for, instead of accepting their loss.
	downloads bool
	// original has each tiered partition as it was before any accident.
	original map[string]tieredReplica
	// named has the partitions that any answer of status has listed as damaged.
	named   map[string]bool
	history []string
}

func newSingleNode(t *testing.T, crashed bool) *singleNode {
	moment := "uploads/stopped"
	if crashed {
		moment = "uploads/killed"
	}
	n := &singleNode{T: t, root: fixture.Incident(t, moment), crashed: crashed, original: map[string]tieredReplica{}, named: map[string]bool{}}
	n.ctx = fixture.AfterCapture(t, n.root)
	for _, folder := range glob(t, n.root, remoteStore, "*") {
		n.original[filepath.Base(folder)] = n.readTiered(filepath.Base(folder))
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(moment + ":\n" + strings.ReplaceAll(strings.Join(n.history, "\n"), n.root+string(filepath.Separator), ""))
		}
	})
	return n
}

func (n *singleNode) disks() []string { return glob(n.T, n.root, "d[12]") }

// files returns the files of a partition that match a pattern, in order.
func (n *singleNode) files(partition, pattern string) []string {
	return glob(n.T, n.root, "d[12]", partition, pattern)
}

// printed has the fields of all JSON objects that the operator reads.
type printed struct {
	Type, Start, Reason, Path string
	Damage                    []struct{ Partition string }
	Choices                   []choice
}

type choice struct{ Message, Command string }

func (n *singleNode) run(args ...string) (objects []printed) {
	n.Helper()
	var stdout, stderr bytes.Buffer
	if exit := cmd.Run(n.ctx, append(args, "--format", "json"), cmd.Streams{Out: &stdout, Err: &stderr}); !exits.HasAnswered(exit, stdout.Bytes()) {
		n.Fatalf("%v: exit %d: %s", args, exit, &stderr)
	}
	for line := range bytes.Lines(stdout.Bytes()) {
		var object printed
		must(n.T, json.Unmarshal(line, &object))
		objects = append(objects, object)
	}
	return objects
}

func (n *singleNode) status() printed {
	n.Helper()
	objects := n.run(append([]string{"status"}, n.disks()...)...)
	answer := objects[len(objects)-1]
	for _, row := range answer.Damage {
		n.named[row.Partition] = true
	}
	return answer
}

// followAdvice repairs, and answers one decision after the other, until status says yes.
func (n *singleNode) followAdvice() {
	n.Helper()
	mostCommands := 4 * len(n.original)
	plainRepair := append([]string{"repair", "--apply", "--keep-in", "OUT"}, n.disks()...)
	args := plainRepair
	for range mostCommands {
		if n.status().Start == "yes" {
			return
		}
		objects := n.run(n.filledIn(args)...)
		args = plainRepair
		if i := slices.IndexFunc(objects, func(o printed) bool { return o.Type == "repair-decision" && n.answerTo(o) != nil }); i >= 0 {
			answer := n.answerTo(objects[i])
			n.download(filepath.Base(objects[i].Path), answer.Message)
			args = pasted.Words(answer.Command)[1:]
		}
	}
	n.Fatalf("the advice never reaches yes, because %s", n.status().Reason)
}

func (n *singleNode) filledIn(args []string) []string {
	n.history = append(n.history, strings.Join(args, " "))
	args = slices.Clone(args)
	for i, word := range args {
		switch word {
		case "OUT":
			args[i] = filepath.Join(n.root, fmt.Sprint("out", len(n.history)))
		case "BACKUP":
			args[i] = n.backup()
		}
	}
	return args
}

func (n *singleNode) backup() string { return filepath.Join(n.root, "backup") }

// answerTo returns the choice that the operator takes, or nil if none has a command that works without a backup.
func (n *singleNode) answerTo(decision printed) *choice {
	for _, c := range decision.Choices {
		isDownload := strings.HasPrefix(c.Message, "download")
		needsBackup := slices.Contains(pasted.Words(c.Command), "BACKUP")
		if isDownload && n.downloads || !needsBackup && strings.HasPrefix(c.Command, "kafsck repair --apply") {
			return &c
		}
	}
	return nil
}

var offsetsInText = regexp.MustCompile(`(\d+)(?:-(\d+))?`)

// download copies the remote objects that an instruction names into the backup.
func (n *singleNode) download(partition, instruction string) {
	n.Helper()
	wanted, _, _ := strings.Cut(instruction, " from remote storage")
	if !strings.HasPrefix(wanted, "download") {
		return
	}
	isNew := false
	save := func(name string, content []byte) {
		path := filepath.Join(n.backup(), partition, name)
		isNew = isNew || !exists(path)
		must(n.T, os.MkdirAll(filepath.Dir(path), 0o755))
		must(n.T, os.WriteFile(path, content, 0o644))
	}
	uploads := glob(n.T, n.root, remoteStore, partition, "*.log")
	for i, log := range uploads {
		isNewest := i == len(uploads)-1
		if isNewest && strings.Contains(wanted, "newest") || n.hasOffsetIn(log, wanted) {
			save(filepath.Base(log)[:20]+".log", read(n.T, log))
		}
	}
	if strings.Contains(instruction, epochsFile) {
		save(epochsFile, n.original[partition].epochsOfNewestUpload())
	}
	if !isNew {
		n.Fatalf("%s: the advice asks for a download that it has, or that doesn't exist: %s", partition, instruction)
	}
}

// hasOffsetIn reports whether a log has any of the offsets or ranges that a text names.
func (n *singleNode) hasOffsetIn(log, text string) bool {
	offsets := readRecords(n.T, []string{log})
	for _, match := range offsetsInText.FindAllStringSubmatch(text, -1) {
		first := number(n.T, match[1])
		last := first
		if match[2] != "" {
			last = number(n.T, match[2])
		}
		for offset := range offsets {
			if first <= offset && offset <= last {
				return true
			}
		}
	}
	return false
}

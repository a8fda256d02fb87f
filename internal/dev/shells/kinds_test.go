//go:build unix

package shells

import (
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/manual"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// kind is one kind of printed command that writes. Its paths are relative to a new directory, in which data is the
// log dir, and HOST: stands for another machine.
type kind struct {
	// name is the function of package advice that builds the command, or the page that has it. A variant may follow
	// after a space.
	name string
	// build returns the commands of a function. at makes a path absolute.
	build func(at func(string) string) []advice.Command
	// pattern matches the commands of a page.
	pattern string

	// before are the files that exist beforehand. Each has other contents.
	before []string
	// after maps the files that the command writes to the file of before whose contents they get, or to anything.
	after map[string]string
	// inTheWay are files that make the command refuse, because it would overwrite them or mix its result with them.
	inTheWay []string
	// givenUp are the files whose contents the command is meant to delete or overwrite.
	givenUp []string
	// inPlace is a file that the command changes without a temporary copy, so that a failure can leave it incomplete.
	inPlace string
	// canContinue is set if the operator is told to continue from a command that has failed.
	canContinue bool
	// isAtomic is set if a failure leaves nothing behind, so that the whole command works when it is repeated.
	isAtomic bool
}

const (
	anything = ""
	// output is the file that the stand-ins for kafsck, ssh and Kafka's tools print.
	output = "output"

	log0, log5 = "data/t-0/0.log", "data/t-0/5.log"
	new0, new7 = "new/t-0/0.log", "new/t-0/7.log"
	epochs     = "data/t-0/leader-epoch-checkpoint"
	unfinished = "data/t-0.00000000000000000000000000000000-delete"
	backupTime = ".bak-20270101T002418.821863250Z"
)

type builder = func(at func(string) string) []advice.Command

func one(c advice.Command) []advice.Command { return []advice.Command{c} }

// report returns the row of a command that overwrites a report with the output of a program.
func report(name, file string, commands ...advice.Command) kind {
	return kind{
		name:    name,
		build:   func(func(string) string) []advice.Command { return commands },
		before:  []string{output, file},
		after:   map[string]string{file: output},
		givenUp: []string{file},
	}
}

// freeSpace builds a command of "usage --free" that deletes a segment and its leader epoch.
func freeSpace(hardLinked bool) builder {
	return func(at func(string) string) []advice.Command {
		check := advice.IfUnchanged("it has changed", at(log5), int64(len(contentsOf(log5))),
			advice.TextFile{Path: at(epochs), Lines: []string{strings.TrimSuffix(contentsOf(epochs), "\n")}})
		// The stand-in for a full disk only stops a write of more than one block.
		trimmed := advice.TextFile{Path: at(epochs), Lines: []string{strings.Repeat("5", 2*blockSize)}}
		removal := advice.RemoveSegments([]string{at(log0)}).ThenWrite(trimmed, hardLinked)
		return one(check.With(removal...).InScript())
	}
}

var kinds = []kind{
	{
		name:     "MoveAway",
		build:    func(at func(string) string) []advice.Command { return advice.MoveAway(at("data/t-0")).Commands },
		before:   []string{log0, log5},
		after:    map[string]string{"OUT/t-0/0.log": log0, "OUT/t-0/5.log": log5},
		inTheWay: []string{"OUT", "OUT/t-0", "OUT/t-0/0.log"},
	},
	{
		name: "MoveInto",
		build: func(at func(string) string) []advice.Command {
			return advice.MoveInto(advice.Placeholder("SAVED"), at("data/t-0"), at("data/t-1")).Commands
		},
		before:   []string{log0, "data/t-1/0.log", "SAVED/t-2/0.log"},
		after:    map[string]string{"SAVED/t-0/0.log": log0, "SAVED/t-1/0.log": "data/t-1/0.log"},
		inTheWay: []string{"SAVED/t-1/9.log"},
	},
	{
		name: "MoveFilesInto",
		build: func(at func(string) string) []advice.Command {
			return advice.MoveFilesInto(at("data/t-0"), at("data/t-0.bak/0.log")).Commands
		},
		before: []string{"data/t-0.bak/0.log", log5},
		after:  map[string]string{log0: "data/t-0.bak/0.log"},
	},
	{
		name: "MoveFilesAway",
		build: func(at func(string) string) []advice.Command {
			return advice.MoveFilesAway(at(log0), at(log5)).Then(advice.MoveFilesAway(at("data/it's-1/0.log"))).Commands
		},
		before:   []string{log0, log5, "data/it's-1/0.log", "OUT/0.log"},
		after:    map[string]string{"OUT/t-0/0.log": log0, "OUT/t-0/5.log": log5, "OUT/it's-1/0.log": "data/it's-1/0.log"},
		inTheWay: []string{"OUT/t-0", "OUT/t-0/5.log"},
	},
	{
		name: "MoveApart",
		build: func(at func(string) string) []advice.Command {
			return advice.MoveApart(at("data/t-0"), at("data/b2/t-0"))
		},
		before:   []string{log0, "data/b2/t-0/0.log"},
		after:    map[string]string{"SAVED/copy1/t-0/0.log": log0, "SAVED/copy2/t-0/0.log": "data/b2/t-0/0.log"},
		inTheWay: []string{"SAVED", "SAVED/copy2/t-0/0.log"},
	},
	{
		name:        "SetAside",
		build:       func(at func(string) string) []advice.Command { return advice.SetAside(at(log0), at("kept")).Commands },
		before:      []string{log0},
		after:       map[string]string{"kept/0.log": log0},
		inTheWay:    []string{"kept", "kept/0.log"},
		canContinue: true,
	},
	{
		name:     "RenameFile",
		build:    func(at func(string) string) []advice.Command { return advice.RenameFile(at(log0), at(log5)).Commands },
		before:   []string{log0},
		after:    map[string]string{log5: log0},
		inTheWay: []string{log5, log5 + "/file"},
		isAtomic: true,
	},
	{
		name: "RenameFiles",
		build: func(at func(string) string) []advice.Command {
			return advice.RenameFiles(
				advice.Rename{From: at("data/t-0/0.index"), To: at("data/t-0/5.index")},
				advice.Rename{From: at(log0), To: at(log5)},
			).Commands
		},
		before:   []string{"data/t-0/0.index", log0},
		after:    map[string]string{"data/t-0/5.index": "data/t-0/0.index", log5: log0},
		inTheWay: []string{"data/t-0/5.index", log5},
	},
	{
		name: "RenameDir",
		build: func(at func(string) string) []advice.Command {
			return advice.RenameDir(at("data/t-0-stray"), at("data/t-0")).Commands
		},
		before:      []string{"data/t-0-stray/0.log"},
		after:       map[string]string{log0: "data/t-0-stray/0.log"},
		inTheWay:    []string{log5},
		canContinue: true,
	},
	{
		name: "ReplaceDir",
		build: func(at func(string) string) []advice.Command {
			return advice.ReplaceDir(at("data/t-0"), at("new/t-0"), at("kept")).Commands
		},
		before:      []string{log0, log5, new0, new7},
		after:       map[string]string{log0: new0, "data/t-0/7.log": new7, "kept/t-0/0.log": log0, "kept/t-0/5.log": log5},
		inTheWay:    []string{"kept", "kept/0.log", unfinished + "/3.log"},
		canContinue: true,
	},
	{
		name: "ReplaceDir without an old one",
		build: func(at func(string) string) []advice.Command {
			return advice.ReplaceDir(at("data/t-0"), at("new/t-0"), "").Commands
		},
		before:      []string{"data/meta.properties", new0, new7},
		after:       map[string]string{log0: new0, "data/t-0/7.log": new7},
		inTheWay:    []string{log5, unfinished + "/3.log"},
		canContinue: true,
	},
	{
		name: "ReplaceFile",
		build: func(at func(string) string) []advice.Command {
			return advice.ReplaceFile(at(log0), at(new0), at("kept")).Commands
		},
		before:      []string{log0, new0},
		after:       map[string]string{log0: new0, "kept/0.log": log0},
		inTheWay:    []string{"kept", "kept/0.log"},
		canContinue: true,
	},
	{
		name: "ReplaceFile without an old one",
		build: func(at func(string) string) []advice.Command {
			return advice.ReplaceFile(at(log0), at(new0), "").Commands
		},
		before:      []string{log5, new0},
		after:       map[string]string{log0: new0},
		inTheWay:    []string{log0},
		canContinue: true,
	},
	{
		name:     "SaveOutput",
		build:    func(func(string) string) []advice.Command { return advice.SaveOutput(advice.Kafsck("dump"), "records") },
		before:   []string{output},
		after:    map[string]string{"OUT/records": output},
		inTheWay: []string{"OUT", "OUT/records"},
	},
	{
		name: "FetchDirs",
		build: func(func(string) string) []advice.Command {
			return advice.FetchDirs(advice.RemoteDirs{Host: "HOST", Paths: []string{"d/t-0"}})
		},
		before:   []string{"HOST:d/t-0/0.log"},
		after:    map[string]string{"FETCHED/t-0/0.log": "HOST:d/t-0/0.log"},
		inTheWay: []string{"FETCHED/t-0/0.log", "FETCHED/t-0/5.log"},
	},
	{
		name: "FetchDirs for two decisions",
		build: func(func(string) string) []advice.Command {
			from := func(node, dir string) advice.RemoteDirs {
				return advice.RemoteDirs{Host: "HOST", Paths: []string{node + "/" + dir}, Into: node}
			}
			return advice.Combine([][]advice.Command{
				advice.FetchDirs(from("1", "t-0"), from("2", "t-0")),
				advice.FetchDirs(from("2", "t-1"), from("3", "t-1")),
			})
		},
		before:   []string{"HOST:1/t-0/0.log", "HOST:2/t-0/0.log", "HOST:2/t-1/0.log", "HOST:3/t-1/0.log"},
		after:    map[string]string{"FETCHED/2/t-0/0.log": "HOST:2/t-0/0.log", "FETCHED/3/t-1/0.log": "HOST:3/t-1/0.log"},
		inTheWay: []string{"FETCHED/2/t-1/0.log"},
	},
	{
		name: "FetchFiles",
		build: func(func(string) string) []advice.Command {
			return advice.FetchFiles(
				advice.RemoteFile{Host: "HOST", Path: "d/t-0/0.log", Into: "2"},
				advice.RemoteFile{Host: "HOST", Path: "d/t-1/0.log", Into: "2", WithSiblings: true})
		},
		before:   []string{"HOST:d/t-0/0.log", "HOST:d/t-1/0.log", "HOST:d/t-1/5.log", "FETCHED/2/t-2/0.log"},
		after:    map[string]string{"FETCHED/2/t-0/0.log": "HOST:d/t-0/0.log", "FETCHED/2/t-1/5.log": "HOST:d/t-1/5.log"},
		inTheWay: []string{"FETCHED/2/t-0/0.log", "FETCHED/2/t-1/5.log"},
	},
	{
		name:    "FetchDigest",
		build:   func(func(string) string) []advice.Command { return advice.FetchDigest("HOST", "b/2.kfd") },
		before:  []string{output, "HOST:b/2.kfd", "2.kfd"},
		after:   map[string]string{"2.kfd": "HOST:b/2.kfd"},
		givenUp: []string{"2.kfd"},
	},
	report("FetchDigestOfMachine", "MACHINE.kfd", fetchDigestOfMachine()...),
	report("SaveLeaders", "topics.txt", advice.Tools{}.SaveLeaders(advice.Literal("topics.txt"))),
	report("SaveQuorum", "quorum.txt", advice.Tools{}.SaveQuorum(advice.Literal("quorum.txt"))),
	report("SaveFreeScript", "free.sh", advice.SaveFreeScript(advice.Kafsck("usage"))),
	{
		name: "DeleteRecords",
		build: func(func(string) string) []advice.Command {
			return one(advice.Tools{Oldest: kafkaversion.Version{2, 4}, Local: true}.DeleteRecords("t", 0, 5))
		},
		before:  []string{output, "delete-records.json"},
		after:   map[string]string{"delete-records.json": anything},
		givenUp: []string{"delete-records.json"},
	},
	{
		name:    "RemoveDir",
		build:   func(at func(string) string) []advice.Command { return one(advice.RemoveDir(at(unfinished))) },
		before:  []string{log0, unfinished + "/0.log"},
		givenUp: []string{unfinished + "/0.log"},
	},
	{
		name: "RemoveFiles",
		build: func(at func(string) string) []advice.Command {
			return one(advice.RemoveFiles([]string{at(log0 + ".deleted")}))
		},
		before:  []string{log0, log0 + ".deleted"},
		givenUp: []string{log0 + ".deleted"},
	},
	{
		// On a full disk, there may be no room for a copy of the checkpoint. kafsck repair can rebuild it from the log.
		name:    "RemoveSegments",
		build:   freeSpace(false),
		before:  []string{log0, "data/t-0/0.index", "data/t-0/05.log", log5, epochs},
		after:   map[string]string{epochs: anything},
		givenUp: []string{log0, "data/t-0/0.index", epochs},
		inPlace: epochs,
	},
	{
		name:    "ThenWrite to a file with hard links",
		build:   freeSpace(true),
		before:  []string{log0, log5, epochs},
		after:   map[string]string{epochs: anything},
		givenUp: []string{log0, epochs},
	},
	{
		name:   "Chown",
		build:  func(at func(string) string) []advice.Command { return advice.Chown(uid, gid, at("data")).Commands },
		before: []string{log0},
	},
	{
		name:   "Permit",
		build:  func(at func(string) string) []advice.Command { return advice.Permit(at("data")).Commands },
		before: []string{log0},
	},

	{
		name:     manual.Outages + " corrects the cluster id",
		pattern:  `mkdir "\$OUT" && cp .*\n *sed .*`,
		before:   []string{"data/meta.properties"},
		after:    map[string]string{"data/meta.properties": anything, "OUT/meta.properties": "data/meta.properties"},
		inTheWay: []string{"OUT/meta.properties"},
	},
	{
		name:     manual.Graylog,
		pattern:  `test ! -e .*\n *mv .*`,
		before:   []string{"data/graylog2-committed-read-offset"},
		after:    map[string]string{"data/read-offset.old": "data/graylog2-committed-read-offset"},
		inTheWay: []string{"data/read-offset.old"},
		isAtomic: true,
	},
	{
		name:     manual.Docker + " moves the data into the volume",
		pattern:  `kafka_sh .* mkdir saved (?:.*&&\n)+.*`,
		before:   []string{output, "volume/lost+found/1"},
		after:    map[string]string{"saved/logs.tar": output, "volume/logs": output},
		inTheWay: []string{"saved/logs.tar", "volume/logs"},
	},
	{
		name:     manual.Kubernetes + " saves the old files",
		pattern:  `mkdir saved && inside .*?kept\.tar`,
		before:   []string{output},
		after:    map[string]string{"saved/kept.tar": output},
		inTheWay: []string{"saved/kept.tar"},
	},
	{
		// The rebuilt index can be rebuilt again.
		name:    "docs/rebuild-index.md undoes a rebuild",
		pattern: `for old in .*`,
		before:  []string{log0, log0 + ".bak-7", "data/t-0/0.index", "data/t-0/0.index" + backupTime, "data/t-0/0.index.bak-20260101T000000.000000000Z"},
		after:   map[string]string{"data/t-0/0.index": "data/t-0/0.index" + backupTime, log0: log0},
		givenUp: []string{"data/t-0/0.index"},
	},
	{
		name:     "docs/recipes.md exports a topic",
		pattern:  `mkdir export .*`,
		before:   []string{output},
		after:    map[string]string{"export/orders.ndjson": output},
		inTheWay: []string{"export/orders.ndjson"},
	},
	{
		name:     "docs/recipes.md saves a value",
		pattern:  `mkdir value .*`,
		before:   []string{output},
		after:    map[string]string{"value/200.bin": output},
		inTheWay: []string{"value/200.bin"},
	},
	{
		name:     "docs/recipes.md takes a backup",
		pattern:  `mkdir backup .*`,
		before:   []string{output, "data/orders-1/0.log"},
		after:    map[string]string{"backup/orders-1.tgz": anything},
		inTheWay: []string{"backup/orders-1.tgz"},
	},
}

func fetchDigestOfMachine() []advice.Command {
	commands, _ := advice.FetchDigestOfMachine()
	return commands
}

// origin returns the function or the page of a kind.
func (k kind) origin() string {
	origin, _, _ := strings.Cut(k.name, " ")
	return origin
}

// onPage returns the commands of a kind from the manual.
func (k kind) onPage(t *testing.T) string {
	t.Helper()
	found := regexp.MustCompile(k.pattern).FindString(manual.Read(t, k.origin()))
	if found == "" {
		t.Fatalf("%s has no %s", k.origin(), k.pattern)
	}
	return found
}

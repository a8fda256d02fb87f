package cmd

import "slices"

// This file says in which order the help lists commands and flags. Those that it doesn't name are listed after the
// groups, so a new command or flag needs no entry here to be shown.

// helpGroup is a heading of the help, with the commands or flags below it.
type helpGroup struct {
	title string
	names []string
}

// outageCommandsInSummary is how many of the outageCommands kafsck -h has room for.
const outageCommandsInSummary = 3

var (
	mainCommands   = helpGroup{"Segments and indexes", []string{"dump", "index", "sanity-check", "lookup", "rebuild-index"}}
	outageCommands = helpGroup{"If a broker is down", []string{"status", "repair", "usage", "explain", "recovery", "salvage", "rebuild-metadata"}}
	commandGroups  = []helpGroup{
		mainCommands,
		outageCommands,
		{"Replicas and internal topics", []string{"scrub", "compare", "groups", "transactions", "cluster"}},
	}
)

// mostUsedFlags are the flags that -h shows for each command.
var mostUsedFlags = map[string][]string{
	"dump":             {"print-data-log", "tail", "offset", "from-offset", "from-time", "grep", "producer-id", "schemas", "topic", "format"},
	"index":            {"simulate", "html", "topic", "newest", "format"},
	"sanity-check":     {"notes", "fail-on", "ignore", "baseline", "topic", "kafka-version", "format"},
	"lookup":           {"offset", "timestamp", "verify", "map", "topic", "partition", "format"},
	"rebuild-index":    {"only-damaged", "in-place", "out-dir", "all", "interval", "topic", "config", "format"},
	"status":           {"all", "full", "quick", "config", "leaders", "format"},
	"repair":           {"apply", "keep-in", "undo", "quick", "from", "config", "format"},
	"usage":            {"free", "retention", "topic", "config", "format"},
	"explain":          {"format"},
	"recovery":         {"all", "unclean", "kafka-version", "topic", "config", "format"},
	"salvage":          {"out-dir", "from", "heal", "records", "redact", "carve", "format"},
	"rebuild-metadata": {"out-dir", "config", "kafka-version", "format"},
	"scrub":            {"state", "for", "every", "rate-limit", "digest", "format"},
	"compare":          {"misplaced", "format"},
	"groups":           {"group", "history", "at", "format"},
	"transactions":     {"all", "producers", "coordinator", "topic", "format"},
	"cluster":          {"at", "format"},
	"report":           {"out", "redact-names", "topic", "newest", "format"},
	"version":          {"format"},
}

// flagGroups sorts the flags of the commands that have many of their own.
var flagGroups = map[string][]helpGroup{
	"dump": {
		{"Select records", []string{
			"offset", "tail", "limit", "from-offset", "to-offset", "from-time", "to-time", "grep", "key", "value", "header", "ignore-case",
			"producer-id", "committed", "skip-damaged", "only-damaged", "only-undecodable",
		}},
		{"Choose what to print", []string{"print-data-log", "deep-iteration", "skip-record-metadata", "kcat-json", "summary", "hex"}},
		{"Decode keys and values", []string{
			"decode", "schemas", "value-schema", "value-type", "value-framing", "key-schema", "key-type", "key-framing", "value-format",
		}},
		{"Other flags of kafka-dump-log.sh", []string{
			"files", "verify-index-only", "index-sanity-check", "max-bytes", "max-message-size", "key-decoder-class",
			"value-decoder-class", "offsets-decoder", "transaction-log-decoder", "cluster-metadata-decoder",
			"remote-log-metadata-decoder", "share-group-state-decoder",
		}},
	},
	"sanity-check": {
		{"Choose what to report", []string{"notes", "only", "ignore", "fail-on", "baseline"}},
		{"Choose how to check", []string{"depth"}},
	},
	"lookup": {
		{"Choose what to look up", []string{"offset", "timestamp"}},
		{"Check and draw the search", []string{"verify", "no-index", "map", "html"}},
	},
	"rebuild-index": {
		{"Write the indexes", []string{"in-place", "out-dir", "verify"}},
		{"Choose which indexes", []string{"only-damaged", "quick", "all", "kinds"}},
		{"Choose how to build them", []string{"rule", "damaged"}},
	},
	"repair": {
		{"Plan, apply and undo", []string{"apply", "keep-in", "undo", "quick"}},
		{"Add what other machines know", []string{"from", "leaders", "quorum"}},
		{"Make a decision that the plan asks for", []string{
			"accept-loss", "accept-deletion", "assume-complete", "prefer", "catch-up", "fill", "commit", "abort", "ignore-log-start", "accept-log-start",
		}},
		{"Save deleted logs beside a running broker", []string{"rescue", "pid"}},
	},
	"salvage": {
		{"Choose the output", []string{"out-dir", "for", "as", "segment-bytes", "resume"}},
		{"Recover more records", []string{"from", "heal", "carve", "decode", "undecided"}},
		{"Make a fixture, or print records", []string{"records", "redact", "committed"}},
	},
}

// sharedFlagGroups sorts the flags that several commands have.
var sharedFlagGroups = []helpGroup{
	{"Limit what is read", []string{"topic", "partition", "newest", "modified-since", "rate-limit"}},
	{"Describe the broker", []string{"config", "metadata", "cleanup-policy", "kafka-version", "interval", "max-index-size", "user", "allow-newer"}},
}

func isInGroup(groups []helpGroup, name string) bool {
	return slices.ContainsFunc(groups, func(g helpGroup) bool { return slices.Contains(g.names, name) })
}

// withRest appends a group for those of all names that are in no group.
func withRest(groups []helpGroup, title string, all []string) []helpGroup {
	rest := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return isInGroup(groups, name) })
	return append(slices.Clone(groups), helpGroup{title, rest})
}

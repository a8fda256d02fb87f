package cmdtest

// ReadNoPartition are the commands that the laws leave out. They cover any other command as soon as it exists.
var ReadNoPartition = []string{"completion", "explain", "help", "version"}

// FlagsToTry has the flags with which a command reads the files in another way, or without which it doesn't run. Any
// other command runs without flags.
var FlagsToTry = map[string][]string{
	"dump":          {"", "--committed", "--verify-index-only", "--tail 40 -f json"},
	"index":         {"", "--html NEW", "--simulate 1024"},
	"lookup":        {"--offset 20 --verify", "--timestamp latest", "--offset 20 --html NEW"},
	"rebuild-index": {"", "--all --out-dir NEW", "--only-damaged --out-dir NEW", "--all --kinds snapshot --out-dir NEW"},
	"sanity-check":  {"", "-f json"},
	"status":        {"", "--quick"},
	"salvage":       {"--out-dir NEW", "--records 0-9"},
	"scrub":         {"--state NEW --bytes 1GB"},
	"compare":       {"", "--misplaced"},
	"report":        {"--out NEW"},
}

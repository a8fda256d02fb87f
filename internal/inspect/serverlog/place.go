package serverlog

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// Place has the paths and the partition that a message names, as they are on the broker's machine.
// Unknown parts are empty.
type Place struct {
	LogDir, Partition, File string
	// MoreLogDirs follow LogDir in a message that lists several.
	MoreLogDirs []string
	Offset      *int64 // of a record in Partition
}

// LogDirs returns all log dirs that the message names.
func (p *Place) LogDirs() []string {
	if p.LogDir == "" {
		return []string{}
	}
	return append([]string{p.LogDir}, p.MoreLogDirs...)
}

const (
	// pathStart is what may precede a path, and root is an optional Windows drive. \x60 is a backtick.
	pathStart     = `(?:^| :|[\s\[('"=\x60])`
	root          = `(?:[A-Za-z]:)?`
	partitionName = `[\w.-]+-\d+`
	// directories allows spaces in names, so it must be followed by something that marks its end, such as the name
	// of a partition or a checkpoint.
	directories = `(?:[/\\][^/\\:,()\[\]\x60\n]*[^/\\:,()\[\]\x60\s])+?`
	partition   = `[/\\](?P<partition>` + partitionName + `)(?:\.[0-9a-f]{32}-[a-z]+)?`
	plainPath   = root + `[/\\][^\s:,()\[\]'"\x60]*[\w-]`
	// In "/mnt/my disk/kafka failed", only the last name ends at a space.
	spacedPath = root + `(?:[/\\][\w.-]+(?: [\w.-]+)*)*[/\\][^\s:,()\[\]'"\x60]*[\w-]`
	// afterLogDir is what Kafka writes after a log dir. If it follows a path, even the last name may have spaces.
	afterLogDir = `(?:\]| \((?:kafka|org)\.| with offset | with uuid | due to | is | has | because |\. A Kafka instance)`
)

// places are the expressions that find a log dir (dir), a partition or a file in a message. For each of these
// three parts, the first expression that matches wins.
var places = sync.OnceValue(func() (all []*regexp.Regexp) {
	inLogDir := pathStart + `(?P<file>(?P<dir>` + root + directories + `)`
	for _, expression := range []string{
		// /data/orders-0/00000000000000000000.log
		inLogDir + partition + `[/\\](?:\d{20}[-\d]*|leader-epoch-checkpoint|partition|quorum-state)(?:\.[a-z]+)*)`,
		// /data/meta.properties
		inLogDir + `[/\\](?:[a-z-]+-offset-checkpoint|meta\.properties|bootstrap\.checkpoint|\.lock|\.kafka_cleanshutdown)(?:\.tmp)?)`,
		// /data/remote-log-index-cache/360_kQ4aofEEQCa2bRgcXdQe3w.index
		inLogDir + `[/\\]remote-log-index-cache[/\\]\d+_[\w-]+(?:\.[a-z]+)+)`,
		// Found directory /data/backup, …
		`Found directory (?P<file>(?P<dir>` + root + directories + `)[/\\][^/\\,]+),(?:\s|$)`,
		// Log(dir=/data/orders-0, …
		`(?:Log\(dir=|Log in |data directory \x60|Exception: )(?P<dir>` + root + directories + `)` + partition + `(?:[\s,\x60]|$)`,
		// … in dir /data/my logs due to …
		`(?:\bdir[= ]|\.lock in )(?P<dir>` + root + `[/\\][\w./\\ -]*?[\w-])` + afterLogDir,
		// … log directory /data …
		`(?:\bdir[= ]|directory |dirs in |\.lock in |found in |dub path )(?P<dir>` + spacedPath + `)`,
		// … for partition orders-0 …
		`(?:[pP]artition[= ]|\b(?:for|from|of|to|log) )(?P<partition>` + partitionName + `)(?:[\s,:\])]|\.\s|$)`,
		// …Exception: /any/other/file
		`Exception: (?P<file>` + plainPath + `)`,
	} {
		all = append(all, regexp.MustCompile(expression))
	}
	return all
})

var (
	listedLogDirs = regexp.MustCompile(`log dirs (?:in|from) (` + root + `[/\\].*?) (?:have failed|can be created)`)
	// Consumers write "orders-0 at offset 7", Kafka Streams "topic: orders, partition: 0, offset: 7".
	recordAt = regexp.MustCompile(`(?:partition ([\w.-]+)-(\d+) at offset |topic[:=] ?([\w.-]+), partition[:=] ?(\d+), offset[:=] ?)(\d+)`)
)

// longestSearchedLine is how many bytes of a line the expressions in places are applied to.
const longestSearchedLine = 4 * mostQuoted

// fillPlaceFrom fills the unknown parts from a text.
func (p *Place) fillPlaceFrom(text []byte) {
	if m := listedLogDirs.FindSubmatch(text); m != nil && p.LogDir == "" {
		dirs := strings.Split(string(m[1]), ",")
		for i := range dirs {
			dirs[i] = strings.TrimSpace(dirs[i])
		}
		p.LogDir, p.MoreLogDirs = dirs[0], dirs[1:]
	}
	if m := recordAt.FindSubmatch(text); m != nil && p.Offset == nil {
		if offset, err := strconv.ParseInt(string(m[5]), 10, 64); err == nil {
			// Only one of the two forms has matched, so the groups of the other are empty.
			p.Partition = fmt.Sprintf("%s%s-%s%s", m[1], m[3], m[2], m[4])
			p.Offset = &offset
		}
	}
	for _, place := range places() {
		p.fillFromFirstMatch(place, text)
	}
	// The path that was taken for the log dir may be the directory of the partition.
	if p.Partition != "" {
		p.LogDir = strings.TrimSuffix(p.LogDir, "/"+p.Partition)
	}
}

// fillFromFirstMatch fills the unknown parts from the first line of a text that matches one of the places.
func (p *Place) fillFromFirstMatch(place *regexp.Regexp, text []byte) {
	needsPath := place.SubexpIndex("dir") > 0 || place.SubexpIndex("file") > 0
	for line := range bytes.Lines(text) {
		line = line[:min(len(line), longestSearchedLine)]
		if needsPath && !bytes.ContainsAny(line, `/\`) {
			continue // the expressions are slow, and most lines of a stack trace have no path
		}
		m := place.FindSubmatch(line)
		if m == nil {
			continue
		}
		for name, part := range map[string]*string{"dir": &p.LogDir, "partition": &p.Partition, "file": &p.File} {
			if i := place.SubexpIndex(name); i > 0 {
				*part = cmp.Or(*part, string(m[i]))
			}
		}
		return
	}
}

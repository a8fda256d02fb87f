package serverlog

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"
	"sync"
)

// Place is what a message names, as the broker's machine calls it. Unknown parts are empty.
type Place struct {
	LogDir, Partition, File string
}

const (
	pathStart     = `(?:^|[\s\[('"=\x60])`
	root          = `(?:[A-Za-z]:)?`
	partitionName = `[\w.-]+-\d+`
	// A directory's name may have spaces if a name of Kafka's ends the path.
	directories = `(?:[/\\][^/\\:,()\[\]\x60\n]*[^/\\:,()\[\]\x60\s])+?`
	partition   = `[/\\](?P<partition>` + partitionName + `)(?:\.[0-9a-f]{32}-[a-z]+)?`
	plainPath   = root + `[/\\][^\s:,()\[\]'"\x60]*[\w-]`
)

// outsideFile is a logger's file, a key or a configuration. The name of a segment begins with a digit.
var outsideFile = regexp.MustCompile(`Exception: \S*[/\\][A-Za-z][\w.-]*\.(?:log|out|jks|p12|pem|key|crt|keytab|conf|jar|ya?ml)(?:[\s:]|$)`)

// places are tried in this order.
var places = sync.OnceValue(func() (all []*regexp.Regexp) {
	inLogDir := pathStart + `(?P<file>(?P<dir>` + root + directories + `)`
	for _, expression := range []string{
		inLogDir + partition + `[/\\](?:\d{20}[-\d]*|leader-epoch-checkpoint|partition|quorum-state)(?:\.[a-z]+)*)`,
		inLogDir + `[/\\](?:[a-z-]+-offset-checkpoint|meta\.properties|bootstrap\.checkpoint|\.lock|\.kafka_cleanshutdown)(?:\.tmp)?)`,
		`Found directory (?P<file>(?P<dir>` + root + directories + `)[/\\][^/\\,]+), `,
		`(?:Log\(dir=|Log in |data directory \x60|Exception: )(?P<dir>` + root + directories + `)` + partition + `(?:[\s,\x60]|$)`,
		`(?:\bdir[= ]|directory |dirs in |\.lock in |found in |dub path )(?P<dir>` + plainPath + `)`,
		`(?:[pP]artition[= ]|\b(?:for|from|of|to|log) )(?P<partition>` + partitionName + `)(?:[\s,:\])]|\.\s|$)`,
		`Exception: (?P<file>` + plainPath + `)`,
	} {
		all = append(all, regexp.MustCompile(expression))
	}
	return all
})

// complete fills the unknown parts from a text.
func (p *Place) complete(text []byte) {
	for _, place := range places() {
		for line := range bytes.Lines(text) {
			m := place.FindSubmatch(line[:min(len(line), 4*mostQuoted)])
			for name, part := range map[string]*string{"dir": &p.LogDir, "partition": &p.Partition, "file": &p.File} {
				if i := place.SubexpIndex(name); m != nil && i > 0 {
					*part = cmp.Or(*part, string(m[i]))
				}
			}
		}
	}
	if p.Partition != "" {
		p.LogDir = strings.TrimSuffix(p.LogDir, "/"+p.Partition)
	}
}

package bundle

import (
	"encoding/hex"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/secret"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// namer keeps private names out of a support bundle. It makes paths relative and, if redact is set,
// replaces the names of topics and of unknown files with hashes, including inside messages.
type namer struct {
	base   string // the directory to which paths are relative
	redact bool
	hasher *secret.Hasher
	// parentPaths match the forms in which messages may contain base: as given, absolute, or with
	// symbolic links resolved.
	parentPaths []*regexp.Regexp
	// words maps names to their replacements. They are only replaced where they appear as whole words.
	words map[string]string
	// irregular is like words, for names with characters that no topic name has, such as spaces. They
	// are replaced wherever they appear.
	irregular map[string]string
}

var word = regexp.MustCompile(`[A-Za-z0-9._-]+`)

func newNamer(t *logdir.Target, redact bool, key secret.Key) *namer {
	n := &namer{base: t.Path, redact: redact, hasher: key.Hasher(), words: map[string]string{}, irregular: map[string]string{}}
	absolute, err := filepath.Abs(t.Path)
	if err != nil {
		absolute = t.Path
	}
	real, err := filepath.EvalSymlinks(absolute)
	if err != nil {
		real = absolute
	}
	forms := []string{real, absolute, filepath.Clean(t.Path)}
	if t.LogDir == nil {
		// The target is a file or a partition, not a log dir. Its own name is kept, so the base is its parent.
		n.base = filepath.Join(t.Path, "..")
		if clean := filepath.Clean(t.Path); clean == "." || clean == ".." || clean == string(filepath.Separator) {
			n.base = filepath.Dir(absolute)
		}
		for i := range forms {
			forms[i] = filepath.Dir(forms[i])
		}
	}
	// The longest form comes first, because it may contain a shorter one.
	slices.SortFunc(forms, func(a, b string) int { return len(b) - len(a) })
	for _, f := range slices.Compact(forms) {
		if f == "." || f == string(filepath.Separator) {
			continue
		}
		// A relative path such as "data" may also be a word of the message. Unless names must be
		// hidden, it only counts as a path if more of the path follows.
		end := `(?:[/\\]+|\b|$)`
		if mayBeWord := filepath.Base(f) == f; mayBeWord && !redact {
			end = `[/\\]+`
		}
		n.parentPaths = append(n.parentPaths, regexp.MustCompile(`(^|[^A-Za-z0-9._/\\-])`+regexp.QuoteMeta(f)+end))
	}
	return n
}

// registerTopic registers a topic, so that its name is replaced in texts.
func (n *namer) registerTopic(topic string) { n.register(topic, n.hashed("topic", topic)) }

// registerName registers the name of an unknown file or directory.
func (n *namer) registerName(name string) { n.register(name, n.hashed("name", name)) }

func (n *namer) register(name, shown string) {
	switch {
	case !n.redact || topics.IsInternal(name): // the name is kept
	case word.FindString(name) == name:
		n.words[name] = shown
	case name != "":
		n.irregular[name] = shown
	}
}

// hashed returns a replacement that is the same throughout one bundle.
func (n *namer) hashed(kind, name string) string {
	hash := n.hasher.Hash([]byte(name))
	return kind + "." + hex.EncodeToString(hash[:8])
}

// Path returns a path as shown in the bundle.
func (n *namer) Path(path string) string {
	rel, err := filepath.Rel(n.base, path)
	if err != nil {
		if abs, e := filepath.Abs(path); e == nil {
			rel, err = filepath.Rel(n.base, abs)
		}
	}
	if err != nil || rel == ".." || strings.HasPrefix(rel, ".."+string(filepath.Separator)) {
		return n.Text(path)
	}
	parts := strings.Split(filepath.ToSlash(rel), "/")
	for i, part := range parts {
		parts[i] = n.Partition(part)
	}
	return strings.Join(parts, "/")
}

// Partition returns one element of a path as shown in the bundle, whether or not it names a partition. The names
// that Kafka gives to its own files are kept.
func (n *namer) Partition(name string) string {
	if !n.redact || name == "." || logdir.ParseName(name).Kind != logdir.KindUnknown || name == logdir.RemoteIndexCacheDir {
		return name
	}
	if shown, ok := n.knownPartition(name); ok {
		return shown
	}
	return n.hashed("name", name)
}

// knownPartition returns a name of the form topic-partition, with any suffix, as shown
// in the bundle. ok is false if the topic is neither internal nor registered.
func (n *namer) knownPartition(name string) (string, bool) {
	dir, ok := logdir.ParsePartitionDir(name)
	if !ok || !strings.HasPrefix(name, dir.Topic) {
		return "", false
	}
	if topics.IsInternal(dir.Topic) {
		return name, true
	}
	shown, known := n.words[dir.Topic]
	if !known {
		shown, known = n.irregular[dir.Topic]
	}
	return shown + name[len(dir.Topic):], known
}

// Text returns a message of kafsck or Kafka as shown in the bundle.
func (n *namer) Text(s string) string {
	s = withoutQuotations(s)
	// Make paths relative. If base is /data, then /data/orders-0 becomes orders-0, and /data alone becomes a dot.
	for _, parent := range n.parentPaths {
		s = parent.ReplaceAllStringFunc(s, func(match string) string {
			before := parent.FindStringSubmatch(match)[1]
			if strings.HasSuffix(match, "/") || strings.HasSuffix(match, `\`) {
				return before
			}
			return before + "."
		})
	}
	if !n.redact {
		return s
	}
	for _, name := range slices.SortedFunc(maps.Keys(n.irregular), func(a, b string) int { return len(b) - len(a) }) {
		s = strings.ReplaceAll(s, name, n.irregular[name])
	}
	return word.ReplaceAllStringFunc(s, func(w string) string {
		// A name may be followed by punctuation, as in "orders-0.", so also try w without trailing dots and dashes.
		for end := len(w); ; end-- {
			if shown, ok := n.words[w[:end]]; ok {
				return shown + w[end:]
			}
			if shown, ok := n.knownPartition(w[:end]); ok {
				return shown + w[end:]
			}
			endsInPunctuation := strings.HasSuffix(w[:end], ".") || strings.HasSuffix(w[:end], "-")
			if !endsInPunctuation {
				return w
			}
		}
	})
}

// topicName returns a topic from a checkpoint file as shown in the bundle. An invalid name is hashed even without
// redact, because a damaged file may contain record data.
func (n *namer) topicName(topic string) string {
	if topics.IsInternal(topic) || !n.redact && logdir.CheckTopic(topic) == nil {
		return topic
	}
	return n.hashed("topic", topic)
}

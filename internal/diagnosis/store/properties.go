package store

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file reads the server.properties given with --config, and decides whether it belongs to the
// broker of a log dir. Another broker's retention settings could make live records look expired. So
// the settings are ignored if they are clearly another node's, and are never used to delete
// anything if the match is uncertain.

// Properties returns the content of the file that Options.Config names, or nil. It may be
// another broker's: see Misfit.
func (s *Store) Properties() *statefile.ServerProperties { return s.serverProperties }

// ConfigPath returns Options.Config.
func (s *Store) ConfigPath() string { return s.options.Config }

// Unparsed returns the settings in that file whose values kafsck can't read.
func (s *Store) Unparsed() []statefile.Property {
	if s.serverProperties == nil {
		return nil
	}
	// Resolve a throwaway topic configuration from this file alone, just to collect the values that fail to parse.
	file := layer{source: FromConfig, values: s.serverProperties.Settings, usesBrokerKeys: true}
	return new(TopicConfig).resolve(layers{file})
}

// readProperties reads the file of --config, which may be a pipe, such as the output of kubectl.
func (s *Store) readProperties() error {
	path := s.options.Config
	if path == "" {
		return nil
	}
	f, err := limit.TextFile.Input(s.ctx, path, s.options.Stdin)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(f)
	head, _ := in.Peek(len(byteOrderMark))
	hasByteOrderMark := string(head) == byteOrderMark
	data, err := io.ReadAll(text.Decode(in))
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if hasByteOrderMark {
		s.ignoredKey = firstLogSetting(data)
	}
	properties, err := statefile.ReadServerProperties(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	// Accept the file only if it has some setting that is typical of a broker.
	for key := range properties.Settings {
		if strings.HasPrefix(key, "log.") || key == "process.roles" || key == "zookeeper.connect" {
			s.serverProperties = &properties
			return nil
		}
	}
	return fmt.Errorf("%s: not the server.properties of a broker: it has neither log.dirs, nor process.roles, nor zookeeper.connect", path)
}

// byteOrderMark begins some UTF-8 files. Kafka reads it as a part of the first key, and so ignores that setting.
const byteOrderMark = "\ufeff"

// firstLogSetting returns the key on the first line if topics inherit its value, or "". Those are the keys that
// begin with "log.", except for log.dir and log.dirs.
func firstLogSetting(data []byte) string {
	properties, _ := statefile.ParseProperties(data) // ReadServerProperties reports the fault
	if len(properties) == 0 {
		return ""
	}
	first := properties[0]
	if first.Line > 1 || !strings.HasPrefix(first.Key, "log.") || strings.HasPrefix(first.Key, "log.dir") {
		return ""
	}
	return first.Key
}

// configMatch says whether the server.properties of --config belongs to a log dir's broker.
type configMatch struct {
	settingsUsed bool
	mismatch     string // why the broker may have other settings; "" if the file is certainly its own
}

// unconfirmed is the result for a file that can neither be tied to the broker nor be ruled out.
func unconfirmed(why string) configMatch {
	mismatch := "kafsck can't confirm that this file belongs to this broker, because " + why
	return configMatch{settingsUsed: true, mismatch: mismatch}
}

// ofAnotherNode is the result for a file that is certainly not the broker's.
func ofAnotherNode(format string, args ...any) configMatch {
	return configMatch{settingsUsed: false, mismatch: fmt.Sprintf(format, args...)}
}

// Misfit returns a message that says why server.properties may not apply to the log dir's broker,
// and whether its settings are still used. It returns "" if the file applies, or if none was given.
func (s *Store) Misfit(d *logdir.Dir) string {
	switch f := s.configMatchFor(d); {
	case f.mismatch == "":
		return ""
	case f.settingsUsed:
		return fmt.Sprintf("%s: %s. It uses the file anyway, but won't suggest deleting records based on it", s.options.Config, f.mismatch)
	default:
		return fmt.Sprintf("%s: %s, so the settings in this file are not used", s.options.Config, f.mismatch)
	}
}

// IgnoresProperties reports whether there are log dirs, and none of them gets its settings from server.properties.
func (s *Store) IgnoresProperties() bool {
	dirs := s.Dirs()
	usesFile := func(d *logdir.Dir) bool { return s.configMatchFor(d).settingsUsed }
	return len(dirs) > 0 && !slices.ContainsFunc(dirs, usesFile)
}

func (s *Store) configMatchFor(d *logdir.Dir) configMatch {
	if s.serverProperties == nil {
		return configMatch{}
	}
	// Compute the result once for each log dir.
	k := s.cache.Load()
	return loadOrStore(k, k.configMatches, d, sync.OnceValue(func() configMatch {
		f := s.matchProperties(d)
		// The broker ignores the setting after a byte order mark, but kafsck reads it, so their values may differ.
		if f.mismatch == "" && s.ignoredKey != "" {
			f.mismatch = "a broker ignores " + s.ignoredKey + " after a byte order mark"
		}
		return f
	}))()
}

// matchProperties decides whether the properties belong to a log dir, allowing for a disk that is mounted
// elsewhere. An equal node id alone proves little: it is 1 in Kafka's sample files and on most
// single brokers.
func (s *Store) matchProperties(d *logdir.Dir) configMatch {
	p := s.serverProperties
	if d == nil {
		return unconfirmed("the partition is in no log dir")
	}
	node := d.Node()
	if node >= 0 && p.NodeID >= 0 && node != p.NodeID {
		return ofAnotherNode("it is for node %d, and %s belongs to node %d", p.NodeID, d.Path, node)
	}
	if p.OnlyController() && slices.ContainsFunc(d.Partitions, func(ref logdir.PartitionRef) bool { return !ref.ParsedName.IsMetadata() }) {
		return ofAnotherNode("it is a controller's, and %s has a broker's partitions", d.Path)
	}
	if s.isConfigured(d) {
		return configMatch{settingsUsed: true}
	}
	if p.Dirs() == nil {
		return unconfirmed("its log.dirs depends on a variable or another file")
	}
	sameNode := node >= 0 && node == p.NodeID
	// The file names no log dir, so the node id is all that can be compared.
	if p.Settings["log.dirs"] == "" && p.Settings["log.dir"] == "" {
		if sameNode {
			return configMatch{settingsUsed: true}
		}
		return unconfirmed("it has no log.dirs, and the node ids can't be compared")
	}
	// The file names other paths than d. If they exist on this machine, compare their meta.properties with the one in
	// d.
	own := d.Meta().Value
	for _, path := range p.Dirs() {
		other := s.fs.ListLogDir(path).Meta().Value
		switch {
		case own.ClusterID == nil || other.ClusterID == nil:
		case *own.ClusterID != *other.ClusterID || own.ID() != other.ID():
			return ofAnotherNode("it is for %s, and %s belongs to another broker", path, d.Path)
		default:
			return configMatch{settingsUsed: true} // d has the same ids as a configured log dir, so it is a copy
		}
	}
	// A disk may be mounted below another root, as /mnt/var/lib/kafka for /var/lib/kafka.
	absolute, _ := filepath.Abs(d.Path)
	if sameNode && slices.ContainsFunc(p.Dirs(), func(path string) bool {
		tail := strings.TrimPrefix(filepath.Clean(path), string(filepath.Separator))
		return strings.HasSuffix(absolute, string(filepath.Separator)+tail)
	}) {
		return configMatch{settingsUsed: true}
	}
	return unconfirmed("its log.dirs don't name " + d.Path)
}

// isConfigured reports whether the properties name the log dir.
func (s *Store) isConfigured(d *logdir.Dir) bool {
	return containsPath(s.serverProperties.Dirs(), d.Path)
}

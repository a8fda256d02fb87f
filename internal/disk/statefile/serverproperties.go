package statefile

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// ServerProperties is the configuration of a broker or controller.
type ServerProperties struct {
	// NodeID is node.id, or broker.id if that isn't set; −1 if neither is, or if a
	// config provider decides it.
	NodeID int32
	// LogDirs are the directories in log.dirs, or the one in log.dir, as written
	// there: relative ones start at the broker's working directory. There are none if a
	// config provider decides any of the node's directories.
	LogDirs []string
	// Repeated are the items of log.dirs that LogDirs already has.
	Repeated []string
	// MetadataLogDir contains the log __cluster_metadata-0. It is metadata.log.dir,
	// or the first of LogDirs.
	MetadataLogDir string
	// Settings are the values of all keys.
	Settings map[string]string
}

// defaultLogDir is the default of log.dir (ServerLogConfigs.LOG_DIR_DEFAULT).
const defaultLogDir = "/tmp/kafka-logs"

// Dirs returns all directories of the node, each once.
func (s *ServerProperties) Dirs() []string {
	if s.LogDirs == nil || slices.Contains(s.LogDirs, s.MetadataLogDir) {
		return s.LogDirs
	}
	return append(slices.Clone(s.LogDirs), s.MetadataLogDir)
}

// Roles returns process.roles; there are none with ZooKeeper.
func (s *ServerProperties) Roles() []string { return s.list("process.roles") }

// OnlyController reports whether the node is a controller and no broker.
func (s *ServerProperties) OnlyController() bool {
	return slices.Equal(s.Roles(), []string{"controller"})
}

// UsesZooKeeper reports whether the broker gets its metadata from ZooKeeper.
func (s *ServerProperties) UsesZooKeeper() bool {
	return s.Settings["process.roles"] == "" && s.Settings["zookeeper.connect"] != ""
}

// Migrates reports whether the node takes part in a migration from ZooKeeper to KRaft.
func (s *ServerProperties) Migrates() bool {
	return strings.EqualFold(s.Settings["zookeeper.metadata.migration.enable"], "true")
}

// EnablesTiering reports whether the broker uses tiered storage.
func (s *ServerProperties) EnablesTiering() bool {
	return strings.EqualFold(s.Settings[tieringSetting], "true")
}

const tieringSetting = "remote.log.storage.system.enable"

// LacksTiering reports whether the file shows that the broker has no tiered storage. It is false for the file of a
// controller, or for a fragment that doesn't show that the node is a broker.
func (s *ServerProperties) LacksTiering() bool {
	enabled := s.Settings[tieringSetting]
	return (slices.Contains(s.Roles(), "broker") || s.UsesZooKeeper()) && (enabled == "" || strings.EqualFold(enabled, "false"))
}

// Voters returns the ids in controller.quorum.voters.
func (s *ServerProperties) Voters() (ids []int32) {
	for _, voter := range s.list("controller.quorum.voters") {
		id, _, _ := strings.Cut(voter, "@")
		if n, err := strconv.ParseInt(id, 10, 32); err == nil {
			ids = append(ids, int32(n))
		}
	}
	return ids
}

// Provided reports whether a config provider decides a value, as in ${env:DATA}. The
// file doesn't contain such a value.
func Provided(value string) bool { return strings.Contains(value, "${") }

// NamesID reports whether the file sets the node's id, even if by a config provider.
func (s *ServerProperties) NamesID() bool {
	return s.NodeID >= 0 || Provided(s.Settings[s.idKey()])
}

// idKey returns the key from which the node's id is taken.
func (s *ServerProperties) idKey() string {
	if s.Settings["node.id"] != "" {
		return "node.id"
	}
	return "broker.id"
}

// firstSet returns the first value of these keys that isn't empty.
func (s *ServerProperties) firstSet(keys ...string) string {
	for _, key := range keys {
		if value := s.Settings[key]; value != "" {
			return value
		}
	}
	return ""
}

// list returns the items of a value, or none if a config provider decides them.
func (s *ServerProperties) list(key string) []string {
	if Provided(s.Settings[key]) {
		return nil
	}
	return strings.Fields(strings.ReplaceAll(s.Settings[key], ",", " "))
}

// ReadServerProperties reads a server.properties file (AbstractKafkaConfig.logDirs,
// KafkaConfig.populateSynonyms).
func ReadServerProperties(r io.ReaderAt, size int64) (ServerProperties, error) {
	s := ServerProperties{NodeID: -1, Settings: map[string]string{}}
	data, err := readText(r, size)
	if err != nil {
		return s, err
	}
	properties, err := ParseProperties(data)
	lines := map[string]int{}
	for _, p := range properties {
		s.Settings[p.Key] = strings.TrimSpace(p.Value)
		lines[p.Key] = p.Line
	}
	s.readDirs()
	idKey := s.idKey()
	if id := s.Settings[idKey]; id != "" && !Provided(id) && err == nil {
		n, parseErr := strconv.ParseInt(id, 10, 32)
		s.NodeID = int32(n)
		if parseErr != nil {
			s.NodeID = -1
			err = &Error{Line: lines[idKey], Position: -1, Kind: ErrMalformed, Cause: fmt.Errorf("the id %.80q is not a number", id)}
		}
	}
	return s, err
}

func (s *ServerProperties) readDirs() {
	logDirs, metadata := s.firstSet("log.dirs", "log.dir"), s.firstSet("metadata.log.dir")
	if Provided(logDirs) || Provided(metadata) {
		return
	}
	for dir := range strings.SplitSeq(logDirs, ",") {
		dir = strings.TrimSpace(dir)
		if slices.Contains(s.LogDirs, dir) {
			s.Repeated = append(s.Repeated, dir)
		} else if dir != "" {
			s.LogDirs = append(s.LogDirs, dir)
		}
	}
	if s.LogDirs == nil {
		s.LogDirs = []string{defaultLogDir}
	}
	s.MetadataLogDir = cmp.Or(metadata, s.LogDirs[0])
}

package bundle

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// addStateFile adds a small file, such as a checkpoint or meta.properties, to a support bundle. It parses the
// file and writes the values again, because a plain copy could leak secrets or, after damage, record data.
func (b *builder) addStateFile(it *item) error {
	text, err := b.reencode(&it.entry)
	if err != nil {
		return err
	}
	name, what := copiesDir+it.shown, "the content of "+it.shown+", rewritten from its parsed values"
	if it.entry.ParsedName.Kind == logdir.KindQuorumState {
		name += ".json"
	}
	w := b.spool.begin(name, what)
	w.member.modTime = it.entry.ModTime.Unix()
	_, _ = w.Write(text) // w.end reports a write error
	return w.end()
}

func (b *builder) reencode(e *logdir.Entry) ([]byte, error) {
	switch kind := e.ParsedName.Kind; {
	case kind.IsOffsetCheckpoint():
		c := e.Offsets()
		lines := slices.Clone(c.Value.Lines)
		for i := range lines {
			lines[i].Topic = b.names.topicName(lines[i].Topic) // replaces redacted and invalid names
		}
		return statefile.AppendOffsetCheckpoint(nil, lines), c.Err
	case kind == logdir.KindLeaderEpochCheckpoint:
		c := e.Epochs()
		return statefile.AppendLeaderEpochs(nil, c.Value.Entries), c.Err
	case kind == logdir.KindPartitionMetadata:
		m := e.PartitionMetadata()
		return statefile.AppendPartitionMetadata(nil, m.Value), m.Err
	case kind == logdir.KindMetaProperties:
		m := e.Meta()
		return statefile.AppendProperties(nil, identity(&m.Value)), m.Err
	case kind == logdir.KindCleanShutdown:
		m := logdir.Parse(e, statefile.ReadCleanShutdown)
		if m.Value == (statefile.CleanShutdown{}) {
			return nil, m.Err
		}
		return json.Marshal(m.Value)
	case kind == logdir.KindQuorumState:
		q := e.Quorum()
		q.Value.ClusterID = foreign.CleanClusterID(q.Value.ClusterID)
		text, err := json.Marshal(q.Value)
		return text, cmp.Or(q.Err, err)
	}
	return nil, fmt.Errorf("no decoder for files of the kind %s", e.ParsedName.Kind)
}

// identity returns the properties that identify the owner of the log directory.
func identity(m *statefile.MetaProperties) []statefile.Property {
	list := []statefile.Property{{Key: "version", Value: strconv.Itoa(int(m.Version))}}
	number := func(key string, n *int32) {
		if n != nil {
			list = append(list, statefile.Property{Key: key, Value: strconv.Itoa(int(*n))})
		}
	}
	number("broker.id", m.BrokerID)
	number("node.id", m.NodeID)
	if foreign.CleanClusterID(m.ClusterID) != nil {
		list = append(list, statefile.Property{Key: "cluster.id", Value: *m.ClusterID})
	}
	if m.DirectoryID != nil {
		list = append(list, statefile.Property{Key: "directory.id", Value: m.DirectoryID.String()})
	}
	return list
}

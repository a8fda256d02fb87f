package statefile

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// MetaProperties is the content of meta.properties, which identifies the owner of a
// log directory. Fields that are missing in the file are nil.
//
//	version 0  broker.id and cluster.id, neither of them required (ZooKeeper)
//	version 1  node.id and cluster.id, both required; directory.id since 3.7
type MetaProperties struct {
	Version     int32             `json:"version"`
	BrokerID    *int32            `json:"brokerId"`
	NodeID      *int32            `json:"nodeId"`
	ClusterID   *string           `json:"clusterId"`
	DirectoryID *UUID             `json:"directoryId"`
	Other       map[string]string `json:"other"` // every other key
}

// ID returns the id of the broker or controller that owns the directory, or -1 if
// it is missing.
func (m *MetaProperties) ID() int32 {
	switch {
	case m.NodeID != nil:
		return *m.NodeID
	case m.BrokerID != nil:
		return *m.BrokerID
	}
	return -1
}

// Conflict checks whether a broker would refuse to use two log directories together (MetaPropertiesEnsemble.verify).
// It returns a description of the conflict, or "" if there is none. Directories of different brokers only conflict if
// they have the same directory id.
func (m *MetaProperties) Conflict(o *MetaProperties) string {
	switch {
	case m.DirectoryID != nil && o.DirectoryID != nil && *m.DirectoryID == *o.DirectoryID:
		return fmt.Sprintf("directory.id %s is already used", m.DirectoryID)
	case m.ID() < 0 || m.ID() != o.ID(): // the directories aren't known to belong to the same broker
	case m.ClusterID != nil && o.ClusterID != nil && *m.ClusterID != *o.ClusterID:
		return m.String()
	case m.Version != o.Version && (m.DirectoryID == nil || o.DirectoryID == nil):
		// Different versions are fine if both have a directory id: a broker that was migrated from
		// ZooKeeper keeps its version 0 files, and may get a new disk with version 1.
		return m.String()
	}
	return ""
}

// String returns the ids for people.
func (m *MetaProperties) String() string {
	cluster := "none"
	if m.ClusterID != nil {
		cluster = *m.ClusterID
	}
	return fmt.Sprintf("version %d, node %d, cluster %s", m.Version, m.ID(), cluster)
}

// ReadMetaProperties reads a meta.properties file (PropertiesUtils,
// MetaProperties.Builder, MetaPropertiesEnsemble). Without "version" it is version
// 0. A reserved directory id is a fault too: the broker refuses it when it compares
// its directories. With any fault the broker does not start.
func ReadMetaProperties(r io.ReaderAt, size int64) (MetaProperties, error) {
	m := MetaProperties{Other: map[string]string{}}
	data, err := readText(r, size)
	if err != nil {
		return m, err
	}
	properties, err := ParseProperties(data)
	b := metaBuilder{byKey: map[string]Property{}}
	b.firstFault, _ = errors.AsType[*Error](err)
	for _, p := range properties {
		b.byKey[p.Key] = p
	}
	b.build(&m)
	for key, p := range b.byKey {
		m.Other[key] = p.Value
	}
	if b.firstFault != nil {
		return m, b.firstFault
	}
	return m, nil
}

// metaBuilder removes the known keys from byKey and keeps the first fault.
type metaBuilder struct {
	byKey      map[string]Property
	firstFault *Error
}

func (b *metaBuilder) take(key string) (Property, bool) {
	p, ok := b.byKey[key]
	delete(b.byKey, key)
	return p, ok
}

// fault records a fault unless there is an earlier one. cause is kafsck's description of it, and message is the text of
// the broker's exception, or "" if kafsck doesn't reproduce that text.
func (b *metaBuilder) fault(p Property, kind, cause error, message string) {
	if b.firstFault == nil {
		const noBytePosition = -1
		b.firstFault = &Error{Line: p.Line, Position: noBytePosition, Kind: kind, Cause: cause, broker: javaException("RuntimeException", message)}
	}
}

func (b *metaBuilder) build(m *MetaProperties) {
	if p, ok := b.take("version"); ok {
		// Only this number may have white space around it.
		p.Value = strings.TrimFunc(p.Value, func(r rune) bool { return r <= ' ' })
		v, err := strconv.ParseInt(p.Value, 10, 32)
		switch {
		case err != nil:
			b.fault(p, ErrMalformed, isNot("the version", "a number", p.Value), "Invalid meta.properties version string '…'")
		case v < 0 || v > 1:
			b.fault(p, ErrVersion, fmt.Errorf("%s, not 0 or 1", shownVersion(v)), "Unknown meta.properties version number "+shownVersion(v))
		}
		m.Version = int32(v)
	}
	if m.Version == 0 {
		m.BrokerID = b.number("broker.id")
	} else {
		m.NodeID = b.requiredNumber("node.id")
	}
	if p, ok := b.take("directory.id"); ok {
		id, err := ParseUUID(p.Value)
		switch {
		case err != nil:
			b.fault(p, ErrMalformed, fmt.Errorf("directory.id: %w", err), "")
		case id.ReservedDirectory():
			b.fault(p, ErrMalformed, fmt.Errorf("directory.id %s is a reserved id", id), "")
			fallthrough
		default:
			m.DirectoryID = &id
		}
	}
	if p, ok := b.take("cluster.id"); ok {
		m.ClusterID = &p.Value
	} else if m.Version != 0 {
		b.fault(p, ErrMalformed, errors.New("cluster.id is missing"), "cluster.id was not found.")
	}
}

// number reads an optional integer property.
func (b *metaBuilder) number(key string) *int32 {
	p, ok := b.take(key)
	if !ok {
		return nil
	}
	return b.parseNumber(key, p)
}

// requiredNumber is number, but reports a fault if the property is missing.
func (b *metaBuilder) requiredNumber(key string) *int32 {
	p, ok := b.take(key)
	if !ok {
		b.fault(p, ErrMalformed, fmt.Errorf("%s is missing", key), "Failed to find "+key)
		return nil
	}
	return b.parseNumber(key, p)
}

func (b *metaBuilder) parseNumber(key string, p Property) *int32 {
	v, err := strconv.ParseInt(p.Value, 10, 32)
	if err != nil {
		b.fault(p, ErrMalformed, isNot(key, "a number", p.Value), "Unable to read "+key+" as a base-10 number.")
		return nil
	}
	id := int32(v)
	return &id
}

package logdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
)

// Aiven's plugin for tiered storage writes three objects for a segment: the .log, a file .indexes with all its indexes
// and its snapshot, and a manifest in JSON. kafsck shows each part of .indexes as a file of its own, under the name that
// LocalTieredStorage would give it, so that no reader needs to know about them.

const (
	manifestExtension = ".rsm-manifest"
	bundleExtension   = ".indexes"
)

// Manifest is what the manifest of a remote segment says about it.
type Manifest struct {
	Path       string
	LastOffset int64

	encrypted  bool
	parts      map[Kind]bundlePart
	bundleSize int64 // that the file .indexes should have
}

// bundlePart is the place of an index in the file .indexes.
type bundlePart struct {
	Position int64 `json:"position"`
	Size     int64 `json:"size"`
}

type manifestJSON struct {
	Encryption *struct{} `json:"encryption"`
	Indexes    struct {
		Offset      *bundlePart `json:"offset"`
		Timestamp   *bundlePart `json:"timestamp"`
		Transaction *bundlePart `json:"transaction"`
		Snapshot    *bundlePart `json:"producerSnapshot"`
		Epochs      *bundlePart `json:"leaderEpoch"`
	} `json:"segmentIndexes"`
	Segment struct {
		EndOffset *int64 `json:"endOffset"`
	} `json:"remoteLogSegmentMetadata"`
}

// readManifest parses a manifest. Even with an error, the result says whether the segment is encrypted.
func (fsys *FS) readManifest(path string) (Manifest, error) {
	const largest = 1 << 20
	f, size, err := fsys.OpenFile(path)
	if err != nil {
		return Manifest{}, withoutPath(err)
	}
	defer f.Close()
	var parsed manifestJSON
	err = json.NewDecoder(io.NewSectionReader(f, 0, min(size, largest))).Decode(&parsed)
	m := Manifest{Path: path, encrypted: parsed.Encryption != nil, parts: map[Kind]bundlePart{}}
	switch {
	case err != nil:
		return m, fmt.Errorf("the manifest isn't valid JSON: %w", err)
	case parsed.Segment.EndOffset == nil:
		return m, errors.New("the manifest has no endOffset")
	}
	m.LastOffset = *parsed.Segment.EndOffset
	all := &parsed.Indexes
	for kind, part := range map[Kind]*bundlePart{KindOffsetIndex: all.Offset, KindTimeIndex: all.Timestamp, KindTxnIndex: all.Transaction, KindProducerSnapshot: all.Snapshot} {
		if part != nil && part.Position >= 0 && part.Size >= 0 && !m.encrypted {
			m.parts[kind] = *part
			m.bundleSize = max(m.bundleSize, part.Position+part.Size)
		}
	}
	if epochs := all.Epochs; epochs != nil && !m.encrypted { // no reader needs this part as a file
		m.bundleSize = max(m.bundleSize, epochs.Position+epochs.Size)
	}
	return m, nil
}

// addManifest reads the manifest of a segment, and adds the parts of its .indexes. A real file of the same name wins.
func (p *Partition) addManifest(u *upload, e *Entry) {
	m, err := p.FS().readManifest(e.Path)
	if err != nil {
		p.Issues = append(p.Issues, Issue{Path: e.Path, Kind: Unreadable, Err: err})
		return
	}
	u.Manifest = &m
	for kind := range m.parts {
		path := strings.TrimSuffix(e.Path, manifestExtension) + kind.String()
		if info, err := p.FS().Stat(path); err == nil {
			part := *e
			part.Name = info.Name()
			part.Path = path
			part.ParsedName = ParseName(part.Name)
			part.Size = info.Size()
			part.AllocatedBytes = info.Size()
			u.add(&part)
		}
	}
}

// bundledFile describes a part of a file .indexes.
type bundledFile struct {
	fs.FileInfo // of the .indexes
	name        string
	bundle      string // the path of the .indexes
	part        bundlePart
}

func (b bundledFile) Name() string { return b.name }
func (b bundledFile) Size() int64  { return b.part.Size }

// findBundled returns the part of a file .indexes that a path stands for. If that file is too short, so is the part.
func (fsys *FS) findBundled(path string) (found bundledFile, ok bool) {
	name := filepath.Base(path)
	kind := ParseName(name).Kind
	if !IsRemoteObject(name) || !kind.IsDerived() {
		return found, false
	}
	stem := strings.TrimSuffix(path, kind.String())
	info, err := fsys.Stat(stem + bundleExtension)
	if err != nil {
		return found, false
	}
	m, _ := fsys.readManifest(stem + manifestExtension) // the listing reports the error
	part, ok := m.parts[kind]
	part.Size = max(0, min(part.Size, info.Size()-part.Position))
	return bundledFile{FileInfo: info, name: name, bundle: stem + bundleExtension, part: part}, ok
}

func (fsys *FS) openBundled(b bundledFile) (Opened, int64, error) {
	f, _, err := fsys.open(b.bundle)
	if err != nil {
		return nil, 0, err
	}
	type section struct {
		io.ReaderAt
		io.Closer
	}
	return section{io.NewSectionReader(f, b.part.Position, b.part.Size), f}, b.part.Size, nil
}

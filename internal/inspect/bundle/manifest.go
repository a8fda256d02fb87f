package bundle

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
)

// Tool is the program that made a bundle.
type Tool struct {
	Version string `json:"version"`
	Commit  string `json:"commit"`
	Go      string `json:"go"`
	OS      string `json:"os"`
	Arch    string `json:"arch"`
}

// Manifest is the first member of a bundle.
type Manifest struct {
	Type    string      `json:"type"`
	Format  int         `json:"format"`
	Kafsck  Tool        `json:"kafsck"`
	Target  string      `json:"target"` // kind of the path: file, partition or log-dir
	Options ManifestOpt `json:"options"`
	LeftOut []Omission  `json:"leftOut"`
	// RecoveryExit is the exit code that kafsck recovery gives for these files. Older bundles don't have it.
	RecoveryExit *int `json:"recoveryExit,omitempty"`
	// Members come last, because there can be millions, which a reader then needn't parse.
	Members []Member `json:"members,omitempty"`
}

// ManifestOpt lists the options with which the bundle was made.
type ManifestOpt struct {
	Records     bool  `json:"records"`     // has the lengths and SHA-256 of keys, values and headers
	RedactNames bool  `json:"redactNames"` // the names of topics and unknown files are hashed
	MaxBatches  int64 `json:"maxBatches"`  // batch headers per log, besides damaged ones; 0 means all
}

// Member describes a file of the bundle.
type Member struct {
	Name   string `json:"name"`
	What   string `json:"what"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	Note   string `json:"note,omitempty"`

	modTime int64 // epoch seconds; 0 if it isn't a copy of a file
	at, len int64 // the range of its content in the temporary file that collects the members
}

// Omission is something that was left out of the bundle, and the reason.
type Omission struct {
	File string `json:"file,omitempty"` // as in files.ndjson; "" for a whole kind
	What string `json:"what"`
	Why  string `json:"why"`
}

// write writes the manifest as indented JSON, one member at a time.
func (m Manifest) write(w io.Writer) error {
	members := m.Members
	m.Members = nil
	head, err := json.MarshalIndent(m, "", "  ")
	if err = errors.Join(err, limit.BundleObject.Check(int64(len(head)))); err != nil {
		return err
	}
	out := bufio.NewWriter(w) // keeps the first error until Flush
	_, _ = out.Write(bytes.TrimSuffix(head, []byte("\n}")))
	separator := ",\n  \"members\": [\n    "
	for i := range members {
		member, err := json.MarshalIndent(&members[i], "    ", "  ")
		if err != nil {
			return err
		}
		_, _ = out.WriteString(separator)
		_, _ = out.Write(member)
		separator = ",\n    "
	}
	_, _ = out.WriteString("\n  ]\n}\n")
	return out.Flush()
}

// read reads the fields that are needed to show the stored output, and reports whether the members include the status. It
// only keeps one value in memory at a time.
func (m *Manifest) read(r io.Reader) (hasStatus bool, err error) {
	in := limit.BundleObject.JSONDecoder(r)
	if _, err := in.Token(); err != nil { // the opening brace
		return false, err
	}
	for err == nil && in.More() {
		var key json.Token
		if key, err = in.Token(); err != nil {
			break
		}
		switch key {
		case "type":
			err = in.Decode(&m.Type)
		case "format":
			err = in.Decode(&m.Format)
		case "kafsck":
			err = in.Decode(&m.Kafsck)
		case "target":
			err = in.Decode(&m.Target)
		case "recoveryExit":
			err = in.Decode(&m.RecoveryExit)
		case "members":
			// Earlier releases wrote recoveryExit after the members.
			isLastField := m.RecoveryExit != nil
			if hasStatus, err = listsStatus(in, isLastField); isLastField {
				return hasStatus, err
			}
		default:
			err = in.Decode(new(json.RawMessage))
		}
	}
	if err == nil {
		_, err = in.Token() // the closing brace
	}
	return hasStatus, err
}

// listsStatus reads an array of members, and reports whether the status is among them. If mayStop is set, it stops there.
func listsStatus(in *json.Decoder, mayStop bool) (found bool, err error) {
	if _, err := in.Token(); err != nil { // the opening bracket
		return false, err
	}
	for in.More() {
		var member Member
		if err := in.Decode(&member); err != nil {
			return false, err
		}
		if found = found || member.Name == statusName; found && mayStop {
			return true, nil
		}
	}
	_, err = in.Token()
	return found, err
}

// alwaysLeftOut returns the kinds of content that this bundle can't contain.
func alwaysLeftOut(o *Options) []Omission {
	list := []Omission{
		{What: "the logs themselves: keys, values and headers of records", Why: "a bundle must not contain record data"},
		{What: "what records of Kafka's own topics say: groups, transactional ids, topic configurations, credentials, voters; status.ndjson has only the ids of brokers with other replicas", Why: "they are record data too"},
		{What: "properties of meta.properties other than version, cluster.id, node.id, broker.id and directory.id", Why: "they may contain secrets"},
		{What: "the content of files of unknown kinds", Why: "they may contain secrets; files.ndjson has their names and sizes"},
		{What: "the checksums of batches", Why: "they would give short values away"},
		{What: "what messages quote, and implausible numbers", Why: "a damaged file may contain record data"},
		{What: "the parent directories of the given path", Why: "it says nothing about the files"},
	}
	if !o.Records {
		list = append(list, Omission{What: "lengths and hashes of keys and values", Why: "--records adds them"})
	}
	return list
}

package bundle

import "encoding/json"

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
	Members []Member    `json:"members"`
	LeftOut []Omission  `json:"leftOut"`
	// RecoveryExit is the exit code that kafsck recovery gives for these files. Older bundles don't have it.
	RecoveryExit *int `json:"recoveryExit,omitempty"`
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

func (m *Manifest) encode() ([]byte, error) {
	data, err := json.MarshalIndent(m, "", "  ")
	return append(data, '\n'), err
}

// alwaysLeftOut returns the kinds of content that this bundle can't contain.
func alwaysLeftOut(o *Options) []Omission {
	list := []Omission{
		{What: "the logs themselves: keys, values and headers of records", Why: "a bundle must not contain record data"},
		{What: "what records of Kafka's own topics say: groups, transactional ids, topic configurations, credentials, voters; status.ndjson has only the ids of brokers with other replicas", Why: "they are record data too"},
		{What: "properties of meta.properties other than version, cluster.id, node.id, broker.id and directory.id", Why: "they may contain secrets"},
		{What: "the content of files of unknown kinds", Why: "they may contain secrets; files.ndjson has their names and sizes"},
		{What: "what messages quote from files", Why: "a damaged file may contain record data"},
		{What: "the parent directories of the given path", Why: "it says nothing about the files"},
	}
	if !o.Records {
		list = append(list, Omission{What: "lengths and checksums of keys and values", Why: "--records adds them"})
	}
	return list
}

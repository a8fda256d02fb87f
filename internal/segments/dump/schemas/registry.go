package schemas

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
)

// The limits. A record or a schema beyond one of them is an error on that record.
const (
	maxText       = 16 << 20 // bytes of JSON for one key or value
	maxDepth      = 500      // levels of nesting in a key or value
	maxSchemaText = 2 << 20  // bytes of a schema with all that it refers to
	maxReferences = 1000     // schemas that a schema refers to, directly or not
)

// The formats, as the registry names them.
const (
	formatAvro     = "AVRO"
	formatProtobuf = "PROTOBUF"
	formatJSON     = "JSON"
)

// stored is one version of a subject, as the topic and the export have it.
type stored struct {
	Subject    string      `json:"subject"`
	Version    int32       `json:"version"`
	ID         int32       `json:"id"`
	Format     string      `json:"schemaType"`
	Text       string      `json:"schema"`
	References []reference `json:"references"`
	Deleted    bool        `json:"deleted"` // soft-deleted: consumers can still get the schema by its id
	identity               // the fields from which the schema's GUID is derived

	subject     subject
	hardDeleted bool                     // deleted permanently: the registry no longer knows it
	compiled    atomic.Pointer[compiled] // nil unless the schema is in the cache of compiled schemas
}

type reference struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// subject is a name in a context. The default context is "".
type subject struct{ context, name string }

// parseSubject splits a name such as ":.eu:orders-value".
func parseSubject(s string) subject {
	if rest, ok := strings.CutPrefix(s, ":."); ok {
		context, name, _ := strings.Cut(rest, ":")
		return subject{context, name}
	}
	return subject{"", s}
}

// Registry holds the schemas of a registry. Once it is filled, several goroutines
// may use it. A schema is compiled at its first use.
type Registry struct {
	ctx           context.Context
	versions      map[subject]map[int32]*stored
	byID          map[int32][]*stored // of all contexts, oldest first
	byGUID        map[guid][]*stored
	byName        map[string][]*stored // by the subject's name without its context
	size          int64                // of all entries
	err           error
	compiledCache compiledCache
}

// NewRegistry returns an empty registry. Once ctx ends, it no longer waits for a schema to compile.
func NewRegistry(ctx context.Context) *Registry {
	return &Registry{ctx: ctx, versions: map[subject]map[int32]*stored{}, byID: map[int32][]*stored{}, byGUID: map[guid][]*stored{}, byName: map[string][]*stored{}}
}

// Apply replays one record of the registry's topic, as KafkaStoreMessageHandler
// does, and reports whether it held a schema. A nil value is a tombstone. Like the
// registry, it skips a record that it doesn't understand.
func (r *Registry) Apply(key, value []byte) bool {
	var k struct {
		Type    string `json:"keytype"`
		Subject string `json:"subject"`
		Version int32  `json:"version"`
	}
	if err := limit.SchemaEntry.Check(int64(len(key) + len(value))); err != nil {
		r.err = err
		return false
	}
	s := new(stored)
	if json.Unmarshal(key, &k) != nil || value != nil && json.Unmarshal(value, s) != nil {
		return false
	}
	named := parseSubject(k.Subject)
	switch {
	case value == nil:
		if old := r.versions[named][k.Version]; old != nil && k.Type == "SCHEMA" {
			old.hardDeleted = true
		}
	case k.Type == "SCHEMA" && s.Text != "":
		s.Subject, s.Version = k.Subject, k.Version
		r.add(s, int64(len(key)+len(value)))
		return true
	case k.Type == "DELETE_SUBJECT":
		for version, old := range r.versions[named] {
			old.Deleted = old.Deleted || version <= s.Version
		}
	case k.Type == "CLEAR_SUBJECT":
		r.clear(named, k.Subject == "")
	}
	return false
}

// clear permanently deletes the soft-deleted versions of a subject. If the subject has no name, it does
// so for the whole context, and with everywhere for all contexts.
func (r *Registry) clear(named subject, everywhere bool) {
	for s, versions := range r.versions {
		if everywhere || s == named || named.name == "" && s.context == named.context {
			for _, old := range versions {
				old.hardDeleted = old.hardDeleted || old.Deleted
			}
		}
	}
}

// Err returns an error if schemas were left out, because an entry or all together are
// above their limit.
func (r *Registry) Err() error { return r.err }

// entryOverhead is about what an entry takes in memory beyond its text.
const entryOverhead = 1 << 10

// add adds an entry whose JSON has this size.
func (r *Registry) add(s *stored, size int64) {
	s.subject, s.Format = parseSubject(s.Subject), cmp.Or(s.Format, formatAvro)
	if old := r.current(s.subject.context, s.ID); old != nil && old.Text != s.Text {
		return // the registry ignores a second schema under an id that is in use
	}
	if old := r.versions[s.subject][s.Version]; old != nil && old.ID == s.ID && old.Text == s.Text {
		old.Deleted, old.hardDeleted = s.Deleted, false
		return
	}
	r.size += size + entryOverhead
	if err := limit.Schemas.Check(r.size); err != nil {
		r.err = err
		return
	}
	if r.versions[s.subject] == nil {
		r.versions[s.subject] = map[int32]*stored{}
	}
	r.versions[s.subject][s.Version] = s
	id := s.guid()
	r.byID[s.ID] = append(r.byID[s.ID], s)
	r.byGUID[id] = append(r.byGUID[id], s)
	r.byName[s.subject.name] = append(r.byName[s.subject.name], s)
}

// pick returns the first schema that fits and wasn't deleted permanently. If all that fit were, it
// returns the last of them, so that a record can still be decoded, with an error that consumers can't get its schema.
func pick(list []*stored, fits func(*stored) bool) (found *stored) {
	for _, s := range list {
		if fits(s) {
			found = s
			if !s.hardDeleted {
				break
			}
		}
	}
	return found
}

// current returns the schema that has an id in a context now, or nil.
func (r *Registry) current(context string, id int32) *stored {
	return pick(r.byID[id], func(s *stored) bool { return !s.hardDeleted && s.subject.context == context })
}

// hasSubject reports whether any context has a subject of that name.
func (r *Registry) hasSubject(name string) bool {
	return slices.ContainsFunc(r.byName[name], func(s *stored) bool { return !s.hardDeleted })
}

// find returns the schema that a consumer gets for an id under a subject's name, or
// nil. Different contexts can use the same id, so it tries the same three places, in order, as
// the registry's getSchemaKeyUsingContexts.
func (r *Registry) find(id int32, name string) *stored {
	list := r.byID[id]
	s := cmp.Or(
		pick(list, func(s *stored) bool { return s.subject == subject{"", name} }),
		pick(list, func(s *stored) bool { return s.subject.name == name }),
		pick(list, func(s *stored) bool { return s.subject.context == "" }),
	)
	// A client that names subjects after record types, and not after topics, chooses its context in the
	// registry's URL. kafsck can only infer that context if no other one has the id.
	if s == nil && len(list) > 0 && !r.hasSubject(name) &&
		!slices.ContainsFunc(list, func(s *stored) bool { return s.subject.context != list[0].subject.context }) {
		s = list[len(list)-1]
	}
	if s != nil && s.hardDeleted {
		return cmp.Or(r.current(s.subject.context, id), s)
	}
	return s
}

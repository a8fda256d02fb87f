package schemas

import (
	"crypto/md5" //nolint:gosec // the registry defines a GUID as this hash
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// guid identifies a schema of Confluent's Schema Registry by its content. Unlike the numeric id, it is the same
// in all of the registry's contexts (namespaces).
type guid [16]byte

func (g guid) String() string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", g[:4], g[4:6], g[6:8], g[8:10], g[10:])
}

// identity has the fields of a stored schema that only matter for its GUID.
type identity struct {
	MD5      []byte `json:"md5"`  // in the topic _schemas
	GUID     string `json:"guid"` // in an export
	Metadata *struct {
		Tags       map[string][]string
		Properties map[string]string
		Sensitive  []string
	} `json:"metadata"`
	RuleSet *struct {
		MigrationRules, DomainRules, EncodingRules []rule
		EnableAt                                   string
	} `json:"ruleSet"`
}

type rule struct {
	Name, Doc, Kind, Mode, Type string
	Tags                        []string
	Params                      map[string]string
	Expr, OnSuccess, OnFailure  string
	Disabled                    bool
}

// guid returns the GUID that is stored with the schema. If there is none, it computes the GUID as the
// registry's Schema.updateHash does.
func (s *stored) guid() guid {
	stated, _ := hex.DecodeString(strings.ReplaceAll(s.GUID, "-", ""))
	for _, b := range [][]byte{s.MD5, stated} {
		if len(b) == len(guid{}) {
			return guid(b)
		}
	}
	b := []byte(s.Text)
	for _, r := range s.References {
		b = binary.BigEndian.AppendUint32(append(b, r.Name+r.Subject...), uint32(r.Version))
	}
	if m := s.Metadata; m != nil {
		b = append(b, 1)
		for _, path := range slices.Sorted(maps.Keys(m.Tags)) {
			b = appendSet(append(b, path...), m.Tags[path])
		}
		b = appendSet(appendPairs(b, m.Properties), m.Sensitive)
	}
	if set := s.RuleSet; set != nil {
		b = append(b, 1)
		for _, r := range slices.Concat(set.MigrationRules, set.DomainRules, set.EncodingRules) {
			b = appendSet(append(b, r.Name+r.Doc+r.Kind+r.Mode+r.Type...), r.Tags)
			b = append(appendPairs(b, r.Params), r.Expr+r.OnSuccess+r.OnFailure...)
			if r.Disabled {
				b = append(b, 1)
			}
		}
		b = append(b, set.EnableAt...)
	}
	return md5.Sum(b) //nolint:gosec // see the import
}

func appendSet(b []byte, set []string) []byte {
	return append(b, strings.Join(slices.Sorted(slices.Values(set)), "")...)
}

func appendPairs(b []byte, pairs map[string]string) []byte {
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		b = append(b, key+pairs[key]...)
	}
	return b
}

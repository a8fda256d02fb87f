package described

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
)

// label is the name of a field, in lower case: Kafka 0.8.0 wrote it so.
type label string

const (
	labelTopic             label = "topic"
	labelTopicID           label = "topicid"
	labelPartitionCount    label = "partitioncount"
	labelReplicationFactor label = "replicationfactor"
	labelConfigs           label = "configs"
	labelMarkedForDeletion label = "markedfordeletion"
	labelPartition         label = "partition"
	labelLeader            label = "leader"
	labelReplicas          label = "replicas"
	labelISR               label = "isr"
	labelAdding            label = "adding replicas"
	labelRemoving          label = "removing replicas"
	labelELR               label = "elr"
	labelLastKnownELR      label = "lastknownelr"
	labelLiveObservers     label = "liveobservers" // of Confluent Platform
)

var labels = []label{
	labelTopic, labelTopicID, labelPartitionCount, labelReplicationFactor, labelConfigs, labelMarkedForDeletion,
	labelPartition, labelLeader, labelReplicas, labelISR, labelAdding, labelRemoving, labelELR, labelLastKnownELR,
	labelLiveObservers,
}

// field is a label with its value.
type field struct {
	label label
	// value has the spaces around it.
	value string
	// start is the position of the label in the line.
	start int
}

// row is one row of kafka-topics.sh --describe: a topic's summary (its id, partition count and configs), or the state
// of one partition.
type row []field

var topicName = regexp.MustCompile(`^[\w.-]+$`)

const longestTopicName = 255

// fieldsOf splits a line at its labels. Any word before a colon is a label, so a field of a newer
// release ends the one before it.
func fieldsOf(s string) []field {
	fields := make([]field, 0, 8)
	valueStart := 0
	for colon := range len(s) {
		if s[colon] != ':' {
			continue
		}
		start := labelStart(s[:colon])
		if start < 0 {
			continue
		}
		if len(fields) > 0 {
			fields[len(fields)-1].value = s[valueStart:start]
		}
		valueStart = colon + 1
		fields = append(fields, field{label: labelOf(s[start:colon]), value: s[valueStart:], start: start})
	}
	return fields
}

// labelStart returns where the label begins with which s ends, or −1.
func labelStart(s string) int {
	start := len(s)
	for start > 0 && isLetter(s[start-1]) {
		start--
	}
	for _, first := range []string{"Adding ", "Removing "} {
		if strings.HasSuffix(s[:start], first) {
			start -= len(first)
		}
	}
	isWord := start < len(s) && (start == 0 || s[start-1] == ' ' || s[start-1] == '\t')
	if !isWord {
		return -1
	}
	return start
}

func labelOf(word string) label {
	for _, l := range labels {
		if len(l) == len(word) && strings.EqualFold(string(l), word) {
			return l
		}
	}
	return label(word)
}

// rowStart returns where the first row of a line begins, or −1.
func rowStart(s string) int {
	for from := 0; ; {
		// Leave out the first letter, so that this finds both "Topic:" and "topic:".
		i := strings.Index(s[from:], "opic:")
		if i < 0 {
			return -1
		}
		from += i + len("opic:")
		start := labelStart(s[:from-1])
		if start < 0 || labelOf(s[start:from-1]) != labelTopic {
			continue
		}
		if isLogged(s[:start]) {
			return -1 // a logged message that mentions a topic
		}
		return start
	}
}

// rows splits a line that begins with a row. A paste that has lost its line breaks has several.
func rows(s string) (found []row) {
	fields := fieldsOf(s)
	start := 0
	for i, f := range fields {
		if i > 0 && f.label == labelTopic {
			found = append(found, fields[start:i])
			start = i
		}
	}
	return append(found, fields[start:])
}

func (r row) isSummary() bool   { return r.has(labelPartitionCount) }
func (r row) isPartition() bool { return r.has(labelPartition) }

func (r row) has(l label) bool { return r.index(l) >= 0 }

func (r row) index(l label) int {
	return slices.IndexFunc(r, func(f field) bool { return f.label == l })
}

func (r row) value(l label) string {
	if i := r.index(l); i >= 0 {
		return strings.TrimSpace(r[i].value)
	}
	return ""
}

// hasRepeatedLabel reports whether the row has one of Kafka's labels twice, and so parts of two rows.
func (r row) hasRepeatedLabel() bool {
	for i, f := range r {
		if slices.Contains(labels, f.label) && r.index(f.label) < i {
			return true
		}
	}
	return false
}

// withoutCutField drops the last field of a line that may be truncated, because "Isr: 2,3" may have been
// "Isr: 2,3,1". It keeps the field if a space or a tab after the value shows that the value has ended.
func (r row) withoutCutField() row {
	last := r[len(r)-1]
	endsBeforeCut := strings.ContainsAny(strings.TrimLeft(last.value, " \t"), " \t")
	if endsBeforeCut {
		return r
	}
	return r[:len(r)-1]
}

// word returns a value without what follows it on the line, such as a prompt.
func (r row) word(l label) string {
	for word := range strings.FieldsSeq(strings.ReplaceAll(r.value(l), ", ", ",")) {
		return word
	}
	return ""
}

func (r row) number(l label) (int32, error) { return parseNumber(l, r.word(l)) }

func parseNumber(l label, word string) (int32, error) {
	n, err := strconv.ParseInt(word, 10, 32)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%s: %q isn't a number", l, text.Cut(word, 60))
	}
	return int32(n), nil
}

func (r row) leader() (int32, error) {
	if word := r.word(labelLeader); word == "none" || word == "-1" {
		return NoLeader, nil
	}
	return r.number(labelLeader)
}

// brokers returns a list of ids. Kafka prints N/A for a list that the brokers don't keep.
func (r row) brokers(l label) (ids []int32, err error) {
	list := r.word(l)
	if list == "" || list == "N/A" {
		return nil, nil
	}
	for word := range strings.SplitSeq(list, ",") {
		id, err := parseNumber(l, word)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return slices.Clip(ids), nil
}

// hasBrokerList reports whether the row has a list of brokers, which may be empty.
func (r row) hasBrokerList(l label) bool { return r.has(l) && r.word(l) != "N/A" }

// configs returns the settings. Commas separate them, but also the items of one value, as
// in "cleanup.policy=compact,delete,segment.bytes=1024".
func (r row) configs() map[string]string {
	list := strings.Clone(r.value(labelConfigs)) // so that the line isn't kept
	keys := configKey.FindAllStringSubmatchIndex(list, -1)
	if keys == nil {
		return nil
	}
	configs := map[string]string{}
	for i, at := range keys {
		end := len(list)
		if i+1 < len(keys) {
			end = keys[i+1][0]
		}
		key, valueStart := list[at[2]:at[3]], at[1]
		configs[key] = list[valueStart:end]
	}
	return configs
}

var configKey = regexp.MustCompile(`(?:^|,)([\w.-]+)=`)

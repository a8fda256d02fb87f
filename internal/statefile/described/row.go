package described

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/text"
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
	labelOffline           label = "offline"
	labelObservers         label = "observers"
)

// row is the summary of a topic or the state of a partition: the value of each label.
type row map[label]string

var (
	// Any word before a colon is a label, so a field of a newer release ends the one before it.
	labelled  = regexp.MustCompile(`(?:^|\s)((?:Adding |Removing )?[A-Za-z]+):`)
	colour    = regexp.MustCompile("\x1b\\[[0-9;]*[A-Za-z]")
	topicName = regexp.MustCompile(`^[\w.-]{1,255}$`)
	logLevel  = regexp.MustCompile(`\b(?:TRACE|DEBUG|INFO|WARN|ERROR)\b`)
)

// rows splits a line at its labels. A paste that has lost its line breaks has several rows.
func rows(line string) (found []row) {
	if !strings.Contains(line, "opic:") {
		return nil
	}
	// grep adds colours, and web pages replace tabs by no-break spaces.
	line = strings.ReplaceAll(colour.ReplaceAllString(line, ""), "\u00a0", " ")
	labels := labelled.FindAllStringSubmatchIndex(line, -1)
	for i, at := range labels {
		name, end := label(strings.ToLower(line[at[2]:at[3]])), len(line)
		if i+1 < len(labels) {
			end = labels[i+1][0]
		}
		if name == labelTopic {
			if found == nil && logLevel.MatchString(line[:at[0]]) {
				return nil // a logged message that mentions a topic
			}
			found = append(found, row{})
		}
		if found != nil {
			found[len(found)-1][name] = strings.TrimSpace(line[at[1]:end])
		}
	}
	return found
}

func (r row) isSummary() bool   { return r.has(labelPartitionCount) }
func (r row) isPartition() bool { return r.has(labelPartition) }

func (r row) has(l label) bool {
	_, ok := r[l]
	return ok
}

// word returns a value without what follows it on the line, such as a prompt.
func (r row) word(l label) string {
	for word := range strings.FieldsSeq(strings.ReplaceAll(r[l], ", ", ",")) {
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
	return ids, nil
}

// lists reports whether the row has a list of brokers, which may be empty.
func (r row) lists(l label) bool { return r.has(l) && r.word(l) != "N/A" }

// configs returns the settings. Commas separate them, but also the items of one value, as
// in "cleanup.policy=compact,delete,segment.bytes=1024".
func (r row) configs() map[string]string {
	list := r[labelConfigs]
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
		configs[list[at[2]:at[3]]] = list[at[1]:end]
	}
	return configs
}

var configKey = regexp.MustCompile(`(?:^|,)([\w.-]+)=`)

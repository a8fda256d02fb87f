package described

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/text"
)

// MaxSize limits the text that Read accepts. It has room for about a million partitions.
const MaxSize = 128 << 20

// maxLine limits a line. The longest are summaries that list throttled replicas.
const maxLine = 4 << 20

// HeadSize is how much of a file Is needs. Clients log their whole configuration first.
const HeadSize = 64 << 10

// Errors of Read, for errors.Is.
var (
	ErrNoPartitions = errors.New("no partition is described; expected the output of kafka-topics.sh --describe")
	ErrTooLarge     = errors.New("too large for the output of kafka-topics.sh --describe")
)

// Is reports whether the first bytes of a file, up to HeadSize, describe a topic or a partition.
func Is(head []byte) bool {
	plain, _ := io.ReadAll(text.Decode(bytes.NewReader(head))) // a head may end within a character
	if bytes.IndexByte(plain, 0) >= 0 {
		return false // a segment whose records hold such output
	}
	for line := range strings.Lines(string(plain)) {
		if slices.ContainsFunc(rows(line), func(r row) bool { return r.isSummary() || r.isPartition() }) {
			return true
		}
	}
	return false
}

// Read parses the output of any release. It skips lines that describe nothing, such as
// prompts and warnings. It refuses a partition that is cut short or described in two ways,
// because files are moved on its word.
func Read(r io.Reader) (*Cluster, error) {
	limited := &io.LimitedReader{R: text.Decode(r), N: MaxSize + 1}
	lines := bufio.NewScanner(limited)
	lines.Buffer(nil, maxLine)
	c := &Cluster{Topics: map[string]*Topic{}}
	var failure string
	for number := 1; lines.Scan() && limited.N > 0; number++ {
		line := lines.Text()
		if failure == "" && strings.Contains(line, "Error while executing topic command") {
			failure = text.Cut(strings.TrimSpace(line), 200)
		}
		for _, row := range rows(line) {
			if err := c.add(row); err != nil {
				return nil, fmt.Errorf("line %d: %w", number, err)
			}
		}
	}
	switch err := lines.Err(); {
	case limited.N == 0:
		return nil, fmt.Errorf("%w: more than %d MiB", ErrTooLarge, MaxSize>>20)
	case errors.Is(err, bufio.ErrTooLong):
		return nil, fmt.Errorf("%w: a line has more than %d MiB", ErrTooLarge, maxLine>>20)
	case err != nil:
		return nil, err
	case c.hasPartitions():
		return c, nil
	case failure != "":
		return nil, fmt.Errorf("%w, which failed: %q", ErrNoPartitions, failure)
	}
	return nil, ErrNoPartitions
}

func (c *Cluster) hasPartitions() bool {
	for _, t := range c.Topics {
		if len(t.Partitions) > 0 {
			return true
		}
	}
	return false
}

func (c *Cluster) add(r row) error {
	if !r.isSummary() && !r.isPartition() {
		return nil
	}
	name := strings.Clone(r.word(labelTopic)) // so that the line isn't kept
	if !topicName.MatchString(name) {
		return fmt.Errorf("%q isn't the name of a topic", text.Cut(name, 60))
	}
	t := c.Topics[name]
	if t == nil {
		t = &Topic{Name: name, Partitions: map[int32]*Partition{}}
		c.Topics[name] = t
	}
	t.MarkedForDeletion = t.MarkedForDeletion || r.word(labelMarkedForDeletion) == "true"
	if r.isPartition() {
		return t.addPartition(r)
	}
	c.HasSummaries = true
	return t.summarize(r)
}

const saveAgain = "save the output of one run to a new file"

func (t *Topic) summarize(r row) (err error) {
	if t.PartitionCount, err = r.number(labelPartitionCount); err != nil {
		return err
	}
	if t.ReplicationFactor, err = r.number(labelReplicationFactor); err != nil {
		return err
	}
	t.Configs = r.configs()
	if !r.has(labelTopicID) {
		return nil
	}
	id, err := statefile.ParseUUID(r.word(labelTopicID))
	if err != nil {
		return fmt.Errorf("topic %s: %w", t.Name, err)
	}
	if t.ID != statefile.ZeroUUID && t.ID != id {
		return fmt.Errorf("topic %s has two ids; %s", t.Name, saveAgain)
	}
	t.ID = id
	return nil
}

func (t *Topic) addPartition(r row) (err error) {
	p := &Partition{Topic: t.Name}
	if p.Number, err = r.number(labelPartition); err != nil {
		return err
	}
	if err := p.fill(r); err != nil {
		return fmt.Errorf("%s-%d: %w", t.Name, p.Number, err)
	}
	if earlier := t.Partitions[p.Number]; earlier != nil && !reflect.DeepEqual(earlier, p) {
		return fmt.Errorf("%s-%d is described twice, and differently; %s", t.Name, p.Number, saveAgain)
	}
	t.Partitions[p.Number] = p
	return nil
}

func (p *Partition) fill(r row) (err error) {
	// The ISR comes after the leader and the replicas, so its label shows that they are whole.
	if !r.has(labelLeader) || !r.has(labelReplicas) || !r.has(labelISR) {
		return errors.New("the line is cut short; redirect the output to a file instead of copying it from a terminal")
	}
	if p.Leader, err = r.leader(); err != nil {
		return err
	}
	for _, list := range []struct {
		label label
		ids   *[]int32
	}{
		{labelReplicas, &p.Replicas}, {labelISR, &p.ISR},
		{labelAdding, &p.Adding}, {labelRemoving, &p.Removing},
		{labelELR, &p.ELR}, {labelLastKnownELR, &p.LastKnownELR},
		{labelOffline, &p.Offline}, {labelObservers, &p.Observers},
	} {
		if *list.ids, err = r.brokers(list.label); err != nil {
			return err
		}
	}
	p.ELRUnknown = !r.lists(labelELR) || !r.lists(labelLastKnownELR)
	if p.Leader != NoLeader && !slices.Contains(p.Replicas, p.Leader) {
		return fmt.Errorf("the leader %d isn't one of the replicas", p.Leader)
	}
	return nil
}

package described

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// HeadSize is how much of a file Is needs. Clients log their whole configuration first.
const HeadSize = 64 << 10

// ErrNoPartitions is an error of Read.
var ErrNoPartitions = errors.New("no partition is described; expected the output of kafka-topics.sh --describe")

var errCutShort = errors.New("the line is cut short or wrapped; " + redirectAdvice)

// Is reports whether the first bytes of a file, up to HeadSize, describe a topic or a partition.
func Is(head []byte) bool {
	decoded, _ := io.ReadAll(text.Decode(bytes.NewReader(head))) // a head may end within a character
	if bytes.IndexByte(decoded, 0) >= 0 {
		return false // a segment whose records hold such output
	}
	describes := func(r row) bool { return r.isSummary() || r.isPartition() }
	for s := range strings.Lines(stripFormatting(string(decoded))) {
		if start := rowStart(s); start >= 0 && slices.ContainsFunc(rows(s[start:]), describes) {
			return true
		}
	}
	return false
}

// reader builds a Cluster from rows. A row is a series of labelled fields, and is either the summary of a topic
// or describes one partition. The reader sets Cluster.Cut if the output is incomplete.
type reader struct {
	*Cluster
	unwrapper unwrapper // joins the lines that a terminal has wrapped
	// lists lets partitions with the same replicas, ISR and so on share one Lists, which saves memory.
	lists map[listsKey]*Lists
	// printsELR means that a row has had the column Elr.
	printsELR bool
}

// Read parses the output of any release. It skips lines that describe nothing, such as prompts and
// warnings, and joins wrapped ones. It refuses a partition that is cut short or described in two
// ways, because a repair may move replicas away based on this output.
func Read(input io.Reader) (*Cluster, error) {
	c := &reader{Cluster: &Cluster{Topics: map[string]*Topic{}}, lists: map[listsKey]*Lists{}}
	c.unwrapper.visit = c.addLine
	var failure string
	err := eachLine(input, limit.Leaders, func(l line) error {
		if failure == "" && strings.Contains(l.text, "Error while executing topic command") {
			failure = text.Cut(strings.TrimSpace(l.text), 200)
		}
		return c.unwrapper.add(l)
	})
	if err == nil {
		err = c.unwrapper.flush()
	}
	switch {
	case err != nil:
		return nil, err
	case c.hasPartitions():
		c.Cut = c.Cut || failure != ""
		c.compareSettings() // notes whether any topic leaves unclean.leader.election.enable unset
		return c.Cluster, nil
	case failure != "":
		return nil, fmt.Errorf("%w, but the file has only that tool's error %q; run the tool again", ErrNoPartitions, failure)
	case c.Cut:
		return nil, errors.New("the only row has no line break at its end, so it may be cut short; " + redirectAdvice)
	}
	return nil, ErrNoPartitions
}

func (c *reader) addLine(l line) error {
	found := rows(l.text)
	// The last line has no line break, so its end may be missing. Drop its last field, and drop the whole row if that
	// leaves it without an ISR.
	if l.unterminated {
		last := len(found) - 1
		found[last] = found[last].withoutCutField()
		if !found[last].has(labelISR) {
			c.Cut = true
			found = found[:last]
		}
	}
	for _, r := range found {
		err := c.add(r, l.unterminated)
		if err != nil && c.unwrapper.wrapped && !errors.Is(err, errCutShort) {
			err = fmt.Errorf("%w; the lines are wrapped: %s", err, redirectAdvice)
		}
		if err != nil {
			return l.withLineNumber(err)
		}
	}
	return nil
}

func (c *Cluster) hasPartitions() bool {
	for _, t := range c.Topics {
		if len(t.Partitions) > 0 {
			return true
		}
	}
	return false
}

func (c *reader) add(r row, unterminated bool) error {
	// Only a partition's row has an ISR. In any other row, it shows that parts of two rows were joined.
	misplacedISR := r.has(labelISR) && (!r.isPartition() || r.isSummary())
	switch {
	case r.hasRepeatedLabel(), misplacedISR:
		return errCutShort
	case !r.isSummary() && !r.isPartition():
		return nil
	}
	name := strings.Clone(r.word(labelTopic)) // a substring would keep the whole line in memory
	t := c.Topics[name]
	if t == nil {
		if len(name) > longestTopicName || !topicName.MatchString(name) {
			return fmt.Errorf("%q isn't the name of a topic", text.Cut(name, 60))
		}
		t = &Topic{Name: name, Partitions: map[int32]*Partition{}}
		c.Topics[name] = t
	}
	t.MarkedForDeletion = t.MarkedForDeletion || r.word(labelMarkedForDeletion) == "true"
	if r.isPartition() {
		return c.addPartition(t, r, unterminated)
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

func (c *reader) addPartition(t *Topic, r row, unterminated bool) (err error) {
	p := &Partition{Topic: t.Name}
	if p.Number, err = r.number(labelPartition); err != nil {
		return err
	}
	if err := c.fill(p, r, unterminated); err != nil {
		return fmt.Errorf("%s-%d: %w", t.Name, p.Number, err)
	}
	if earlier := t.Partitions[p.Number]; earlier != nil && !reflect.DeepEqual(earlier, p) {
		return fmt.Errorf("%s-%d is described twice, and differently; %s", t.Name, p.Number, saveAgain)
	}
	t.Partitions[p.Number] = p
	return nil
}

func (c *reader) fill(p *Partition, r row, unterminated bool) (err error) {
	// The ISR comes after the leader and the replicas, so its label shows that they are complete.
	if !r.has(labelLeader) || !r.has(labelReplicas) || !r.has(labelISR) {
		return errCutShort
	}
	// The tool prints Elr and LastKnownElr in all rows or in none. So if a row of wrapped output lacks
	// LastKnownElr although Elr was seen, the end of that row was lost.
	c.printsELR = c.printsELR || r.has(labelELR)
	if c.printsELR && c.unwrapper.wrapped && !unterminated && !r.has(labelLastKnownELR) {
		return errCutShort
	}
	if p.Leader, err = r.leader(); err != nil {
		return err
	}
	if p.Lists, err = c.listsOf(r); err != nil {
		return err
	}
	p.ELRUnknown = !r.hasBrokerList(labelELR) || !r.hasBrokerList(labelLastKnownELR)
	if p.Leader != NoLeader && !slices.Contains(p.Replicas, p.Leader) {
		return fmt.Errorf("the leader %d isn't one of the replicas", p.Leader)
	}
	return nil
}

// listLabels are the labels of the fields of Lists, in their order.
var listLabels = [...]label{labelReplicas, labelISR, labelAdding, labelRemoving, labelELR, labelLastKnownELR}

// listsKey is the text of these fields.
type listsKey string

func (c *reader) listsOf(r row) (lists *Lists, err error) {
	var words [len(listLabels)]string
	for i, l := range listLabels {
		words[i] = r.word(l)
	}
	key := listsKey(strings.Join(words[:], " "))
	if known := c.lists[key]; known != nil {
		return known, nil
	}
	lists = new(Lists)
	for i, ids := range []*[]int32{&lists.Replicas, &lists.ISR, &lists.Adding, &lists.Removing, &lists.ELR, &lists.LastKnownELR} {
		if *ids, err = r.brokers(listLabels[i]); err != nil {
			return nil, err
		}
	}
	c.lists[key] = lists
	return lists, nil
}

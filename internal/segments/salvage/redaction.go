package salvage

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/salvage/redact"
)

// This file keeps the content of records out of everything that salvage --redact writes and reports.

// TooLarge is the reason for leaving out a batch that would grow too much if it were redacted.
const TooLarge = "too-large-to-redact"

// withoutInternalTopics removes the jobs for Kafka's own topics. They are skipped with a note if the user has named a
// whole log dir, and otherwise refused.
func (n *session) withoutInternalTopics() error {
	const why = "because a broker must parse their records"
	var skipped []string
	for _, job := range n.jobs {
		topic := job.internalTopic()
		if topic == topics.None {
			continue
		}
		if !job.fromWholeLogDir {
			return fmt.Errorf("%s: --redact refuses Kafka's internal topics, %s", job.Replicas[0].Path, why)
		}
		skipped = append(skipped, topic.String())
	}
	if len(skipped) == 0 {
		return nil
	}
	n.jobs = slices.DeleteFunc(n.jobs, func(job *Job) bool { return job.internalTopic() != topics.None })
	if len(n.jobs) == 0 {
		return fmt.Errorf("there are only Kafka's internal topics, which --redact refuses, %s", why)
	}
	slices.Sort(skipped)
	n.listener.Note("note: --redact skips Kafka's internal topics, %s: %s", why, strings.Join(slices.Compact(skipped), ", "))
	return nil
}

// checkRedactionCanResume refuses an output directory in which an earlier run has finished a partition. That partition
// either has the original data, or keys that were replaced with another secret. It also refuses the remains of a
// partition that this run doesn't write again.
func (n *session) checkRedactionCanResume(out *place.Dir) error {
	switch unfinished, err := out.Unfinished(); {
	case err != nil:
		return err
	case unfinished != nil:
		return fmt.Errorf("%s is left from an interrupted run, and may have the original data. Remove it, or name another directory", unfinished[0])
	}
	for _, name := range slices.Sorted(maps.Keys(n.byName)) { // these include the internal topics
		switch done, err := out.Has(name); {
		case err != nil:
			return err
		case done:
			return fmt.Errorf("%s is from an earlier run, which --redact can't continue: that run either kept the original data, "+
				"or replaced the keys with a secret that isn't stored. Remove its partitions, or name another directory", out.Path(name))
		}
	}
	return nil
}

// internalTopic returns the internal topic after which the result or a replica is named, or topics.None.
func (j *Job) internalTopic() topics.Topic {
	names := []string{j.Name}
	for i := range j.Replicas {
		if p := j.Replicas[i].listing(); p != nil {
			names = append(names, baseName(p.Path))
		}
	}
	for _, name := range names {
		if topic := topics.ForDirectory(name); topic != topics.None {
			return topic
		}
	}
	return topics.None
}

// redact replaces the batch of an entry by its redacted form. If only this batch can't be redacted, it returns why the
// batch must be left out.
func (p *pass) redact(entry *intact.Entry) (*intact.Left, error) {
	data, err := p.redactor.Batch(&entry.Batch)
	switch {
	case err == nil:
		entry.Batch = intact.Made(data).Batch
		return nil, nil
	case errors.Is(err, redact.ErrLegacy) || errors.Is(err, redact.ErrKRaft):
		return nil, fmt.Errorf("%s: offset %d: %w", entry.Log.Path, entry.First, err)
	case errors.Is(err, redact.ErrTooLarge):
		return entry.Left(TooLarge, err.Error()), nil
	}
	return undecodable(entry, err), p.ctx.Err()
}

// withoutContent removes from the report of a range what was read from its bytes. Damage can put a record's value in
// the place of a header, so that the offsets are eight bytes of that value. A message may quote more such fields, or a
// checksum with which a guess could be tested. The report of the gap has the lost offsets.
func withoutContent(l intact.Left) intact.Left {
	l.FirstOffset = -1
	l.LastOffset = -1
	switch explanation, isFinding := finding.Explain(finding.Code(l.Reason)); {
	case l.Reason == Unreadable: // the message is the operating system's
	case isFinding:
		l.Message = explanation.Title
	case l.Reason == Malformed:
		l.Message = "the file can't be parsed"
	}
	return l
}

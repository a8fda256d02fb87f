package groups

// This file finds the commits that can still be read in damaged bytes. They may be all that is left of a group, or the only
// sign that it reads a topic.

import (
	"bytes"
	"context"
	"encoding/binary"
	"unicode"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/diagnosis/check/heal"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch"
)

// commitsInDamage returns the keys of the commits in the damaged bytes of a log, which should begin at an offset. It overwrites data.
func commitsInDamage(ctx context.Context, data []byte, offset int64) (commits []groupPartition) {
	for _, b := range heal.Damaged(data, offset) {
		commits = append(commits, commitsInBatch(ctx, b.Data)...)
		if isCorrected := b.How == heal.Bit || b.How == heal.Text; isCorrected {
			clear(data[b.From:b.To]) // a flipped bit in a name would show a group that doesn't exist
		}
	}
	for position := range data {
		if commit, found := commitKeyAt(data[position:]); found {
			commits = append(commits, commit)
		}
	}
	return commits
}

// commitsInBatch reads a batch that may be compressed, and whose checksum may be wrong.
func commitsInBatch(ctx context.Context, batch []byte) (commits []groupPartition) {
	var decoder recordbatch.Decoder
	decoder.Within(ctx)
	for b, err := range recordbatch.NewScanner(bytes.NewReader(batch), int64(len(batch)), recordbatch.Options{}).Batches() {
		isUnreadable := err != nil && b == nil
		if isUnreadable || b.IsControl() {
			continue
		}
		for r, err := range decoder.Records(b) {
			if err != nil {
				break
			}
			if commit, ok := parseCommitKey(r.Key); ok {
				commits = append(commits, commit)
			}
		}
	}
	return commits
}

// commitKeyAt parses the key of a commit that begins with its length, as in a record. That needs neither the header of the
// batch nor the rest of the record. Other bytes hardly ever pass, because three lengths must agree.
func commitKeyAt(data []byte) (commit groupPartition, found bool) {
	const longestKey = 1024 // limits the work at each position
	length, size := binary.Varint(data)
	if size <= 0 || length <= 0 || length > int64(min(longestKey, len(data)-size)) {
		return groupPartition{}, false
	}
	return parseCommitKey(data[size:][:length])
}

// parseCommitKey only accepts a key that a coordinator can have written.
func parseCommitKey(key []byte) (commit groupPartition, ok bool) {
	const typeSize, partitionSize = 2, 4
	if !topics.IsOffsetCommit(key) {
		return groupPartition{}, false
	}
	group, rest, hasGroup := cutString(key[typeSize:])
	topic, rest, hasTopic := cutString(rest)
	if !hasGroup || !hasTopic || len(rest) != partitionSize {
		return groupPartition{}, false
	}
	commit = groupPartition{string(group), partition{string(topic), int32(binary.BigEndian.Uint32(rest))}}
	isName := utf8.Valid(group) && !bytes.ContainsFunc(group, unicode.IsControl) // not one with zeros, for example
	return commit, isName && logdir.CheckTopic(commit.topic) == nil && commit.number >= 0
}

func cutString(data []byte) (text, rest []byte, ok bool) {
	const lengthSize = 2
	if len(data) < lengthSize {
		return nil, nil, false
	}
	end := lengthSize + int(binary.BigEndian.Uint16(data))
	if end > len(data) {
		return nil, nil, false
	}
	return data[lengthSize:end], data[end:], true
}

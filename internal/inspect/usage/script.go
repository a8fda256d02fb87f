package usage

import (
	"os"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// script builds the commands of the proposals, in the order in which they are run.
type script struct {
	tools advice.Tools
	// epochs are the leader epochs that the commands so far leave in a partition.
	epochs map[*logdir.Partition][]statefile.EpochEntry
}

func newScript(tools advice.Tools) *script {
	return &script{tools: tools, epochs: map[*logdir.Partition][]statefile.EpochEntry{}}
}

// next returns Proposal.Check and Proposal.Removal.
func (s *script) next(p *Proposal) (check, removal advice.Command) {
	switch {
	case p.running:
		return nil, s.tools.DeleteRecords(p.listing.ParsedName.Topic, p.listing.ParsedName.Partition, p.newLogStart())
	case p.wholeDir: // its name has a unique id, and no broker uses it again
		return nil, advice.RemoveDir(p.listing.Path)
	}
	check = s.ifUnchanged(p)
	if p.Reason == Deleting {
		return check, advice.RemoveFiles(p.Files)
	}
	return check, s.removeSegments(p)
}

// ifUnchanged returns a check that fails if the broker has appended or truncated records, or begun an epoch. A command
// for segments would erase that epoch. Leftovers need the check too, because a broker reuses their names: a new .deleted
// file may be the last copy of truncated records.
//
// The check expects the epochs that the partition's previous command has written, so it also fails if skipping that one
// would leave a gap.
func (s *script) ifUnchanged(p *Proposal) advice.Command {
	var expected []advice.TextFile
	if epochs := s.epochsOf(p.listing); len(epochs) > 0 {
		expected = append(expected, checkpointWith(p.listing.LeaderEpochs.Path, epochs))
	}
	files := slices.Concat(p.listing.Leftovers, p.listing.Logs())
	newest := files[len(files)-1] // the active segment, unless the partition has only leftovers
	refusal := "skipped " + p.Partition + ": its files are not as expected, so run kafsck usage again"
	return advice.IfUnchanged(refusal, newest.Path, newest.Size, expected...)
}

// removeSegments also moves the first leader epoch to the new log start, as retention does. Otherwise
// leader-epoch-checkpoint would show the segments as lost, even after startup.
func (s *script) removeSegments(p *Proposal) advice.Command {
	removal := advice.RemoveSegments(p.Files)
	before := s.epochsOf(p.listing)
	if len(before) == 0 {
		return removal
	}
	after := leaderepoch.NewCache(slices.Clone(before))
	after.TruncateFromStart(p.newLogStart())
	s.epochs[p.listing] = after.Entries
	path := p.listing.LeaderEpochs.Path
	return removal.ThenWrite(checkpointWith(path, after.Entries), isHardLinked(path))
}

func (s *script) epochsOf(p *logdir.Partition) []statefile.EpochEntry {
	if epochs, isTrimmed := s.epochs[p]; isTrimmed {
		return epochs
	}
	return p.ValidEpochs()
}

func checkpointWith(path string, epochs []statefile.EpochEntry) advice.TextFile {
	content := strings.TrimSpace(string(statefile.AppendLeaderEpochs(nil, epochs)))
	return advice.TextFile{Path: path, Lines: strings.Split(content, "\n")}
}

func isHardLinked(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && logdir.StatOnDisk(info).Shared != nil
}

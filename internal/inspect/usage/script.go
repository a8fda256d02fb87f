package usage

import (
	"os"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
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
	case p.wholeDir:
		return nil, advice.RemoveDir(p.listing.Path)
	case p.Reason == Deleting:
		return nil, advice.RemoveFiles(p.Files)
	}
	return s.removeSegments(p)
}

// removeSegments also moves the first leader epoch to the new log start, as retention does. Otherwise
// leader-epoch-checkpoint would show the segments as lost, even after startup.
//
// The check fails if the broker has appended records or begun an epoch, which the command would erase. It expects the epochs
// that the partition's previous command has written, so it also fails if skipping that one would leave a gap.
func (s *script) removeSegments(p *Proposal) (check, removal advice.Command) {
	removal = advice.RemoveSegments(p.Files)
	before, trimmedEarlier := s.epochs[p.listing]
	if !trimmedEarlier {
		before = p.listing.ValidEpochs()
	}
	var expected []advice.TextFile
	if len(before) > 0 {
		path := p.listing.LeaderEpochs.Path
		expected = append(expected, checkpointWith(path, before))
		after := leaderepoch.NewCache(slices.Clone(before))
		after.TruncateFromStart(p.newLogStart())
		s.epochs[p.listing] = after.Entries
		removal = removal.ThenWrite(checkpointWith(path, after.Entries), isHardLinked(path))
	}
	logs := p.listing.Logs()
	active := logs[len(logs)-1]
	refusal := "skipped " + p.Partition + ": its files are not as expected, so run kafsck usage again"
	return advice.IfUnchanged(refusal, active.Path, active.Size, expected...), removal
}

func checkpointWith(path string, epochs []statefile.EpochEntry) advice.TextFile {
	content := strings.TrimSpace(string(statefile.AppendLeaderEpochs(nil, epochs)))
	return advice.TextFile{Path: path, Lines: strings.Split(content, "\n")}
}

func isHardLinked(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && logdir.StatOnDisk(info).Shared != nil
}

package usage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Result is the result of kafsck usage: what fills a disk and, with --free, which files could be deleted.
type Result struct {
	*Report
	// Configured means that the user gave the broker's configuration file, or a retention time.
	Configured bool
	// ForeignConfig means that the file of --config may belong to another broker.
	ForeignConfig bool
	// Need is the number of bytes to free, or 0 without --free. Freed is how many bytes all
	// Proposals, which are commands that delete files, would free.
	Need, Freed int64
	Proposals   []Proposal
	// All also shows the proposals that may lose records.
	All bool
	// Typed is the user's command, and WithAll is the same with --all.
	Typed, WithAll advice.Command
}

// Lossless returns how many bytes the proposals free without losing records.
func (r *Result) Lossless() (bytes int64) {
	for i := range r.Proposals {
		if !r.Proposals[i].Loses {
			bytes += r.Proposals[i].Bytes
		}
	}
	return bytes
}

// WorthMoving returns the files that aren't Kafka's and their size, if they are a noticeable part of the space that the script
// can't free. If it frees enough, moving them may replace a part of it.
func (r *Result) WorthMoving() (files []ForeignFile, bytes int64) {
	if missing := r.Need - r.Lossless(); missing > 0 {
		return r.ForeignWorthMoving(missing)
	}
	return r.ForeignWorthMoving(r.Need)
}

// Risky returns how many bytes the commands that may lose records free, including those that only --all proposes.
func (r *Result) Risky() int64 { return r.Freed - r.Lossless() + r.Withheld }

// MissingSettings says which settings kafsck needs to tell what has expired, and how to give them, or returns "".
// It needs the broker's default retention and each topic's overrides. The overrides are unknown if the log dirs have no
// current KRaft metadata log (NoMetadata).
func (r *Result) MissingSettings() string {
	unknown := int64(0)
	for _, t := range r.Topics {
		for _, s := range t.Why {
			if s.Reason == RetentionUnknown {
				unknown += s.Bytes
			}
		}
	}
	switch {
	case r.ZooKeeper && r.Configured: // the topics' own settings are in ZooKeeper, so there is no other file to give
		return ""
	case r.ZooKeeper && r.Need > 0:
		return "to see which segments you can delete while the broker is stopped, add --config server.properties, which has the broker's cleanup policy"
	case r.NoMetadata && r.Configured:
		return "to see which data has expired, run this again and add a log dir with an intact __cluster_metadata-0. Without it, " +
			"kafsck can't tell which topics override the retention that you gave"
	case r.NoMetadata:
		return "to see which data has expired, also give a log dir with an intact __cluster_metadata-0, which has the topics' retention settings"
	case unknown > 0 && !r.Configured:
		return "to see whether " + text.Size(unknown) + " of data has expired, add --config server.properties, which has the broker's default retention"
	case unknown > 0 && r.ForeignConfig:
		return "to see whether " + text.Size(unknown) + " of data has expired, give this broker's own server.properties with --config. Its log.dirs must name these paths, without variables"
	}
	return ""
}

// WhenToRun completes a sentence that says to run the commands.
func (r *Result) WhenToRun() string {
	// Such a command has the running broker delete the records, instead of removing files.
	if slices.ContainsFunc(r.Proposals, func(c Proposal) bool { return c.AsksBroker() }) {
		return ", but remove a broker's files only while it is stopped"
	}
	return " while the broker is stopped"
}

// SaveScript returns the step for a terminal, which shows only a summary of the script.
func (r *Result) SaveScript() advice.Step {
	save := advice.Do("save the script that deletes these files, on a disk that isn't full. Review it, and run it"+r.WhenToRun(),
		advice.SaveFreeScript(r.Typed))
	if r.Lossless() < r.Need {
		save.More = []advice.Step{advice.Do("the comments at the end of the script list the ways to get more space")}
	}
	return save
}

// AfterScript returns the step with which a script for a stopped broker ends.
func (r *Result) AfterScript() advice.Step {
	return advice.Do("after the script, check that it is safe to start the broker", r.Recheck)
}

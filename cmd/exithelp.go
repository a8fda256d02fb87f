package cmd

import (
	"cmp"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/outcome"
)

// exitStatusHeading begins the last section of every command's long help.
const exitStatusHeading = "\nEXIT STATUS\n"

// exitMeanings say what the exit codes mean for one command. It never exits with 3 or 4 if that meaning is "".
type exitMeanings struct{ fine, failed, damage, notFound string }

const (
	nothingWrong = "done, and nothing is wrong or unknown"
	undamaged    = "done, and what was read has no damage"
	foundDamage  = "done, but what was read has damage"

	lacksEvidence = "failed, needs more information, or records may be missing"
	needsAction   = "something must be repaired or decided"
)

var exitsOf = map[string]exitMeanings{
	"kafsck":  {fine: nothingWrong, damage: needsAction, notFound: "what you asked for doesn't exist"},
	"cluster": {fine: undamaged, damage: foundDamage, notFound: "the metadata log doesn't go back that far"},
	"compare": {fine: "the replicas don't contradict each other", damage: "the replicas differ, or are damaged"},
	"dump":    {fine: undamaged, damage: "what was read has damage, or --only-undecodable has found a record", notFound: "--offset has found no record"},
	"explain": {notFound: "there is no error, or kafsck doesn't recognize it"},
	"groups":  {fine: undamaged, damage: foundDamage, notFound: "the group doesn't exist, or the CSV would be empty"},
	"index":   {fine: undamaged, damage: "done, but what was read has damage, or records are lost"},
	"lookup": {
		fine: "found, and what was read has no damage", damage: "a record is lost, or a file is damaged or misleads the search",
		failed: "failed, or the answer may be remote or in an absent segment", notFound: "no partition has a match",
	},
	"rebuild-index": {
		fine: "done, and no error is left", failed: "failed, could not check everything, or records may be missing",
		damage: "an error is left in a log, or in an index that wasn't rebuilt",
	},
	"recovery": {fine: "startup would be safe", failed: lacksEvidence, damage: needsAction},
	"repair": {
		fine: "the broker may start; with --apply, nothing is left to do", failed: lacksEvidence,
		damage: "something is left to repair or decide, or records are lost",
	},
	"report": {
		fine: nothingWrong, failed: "failed, could not check everything, or records may be missing",
		damage: "the bundle is written, and shows damage",
	},
	"salvage": {fine: undamaged, damage: "done, but the source has damage", notFound: "the source or the range has no batch"},
	"sanity-check": {
		fine: nothingWrong, failed: "could not check everything, or records may be missing",
		damage: "there is an error, or a broker would lose intact records",
	},
	"scrub": {
		fine: "no verified segment is damaged, or --digest has written its file", failed: "failed, or records may be missing",
		damage: "a log or an index is damaged, or records are lost",
	},
	"status": {
		fine: `the answer is "yes" or "not applicable"`, failed: "failed, needs more information, or the broker is running",
		damage: needsAction,
	},
	"transactions": {fine: undamaged, damage: "a log, a .txnindex or a producer snapshot is wrong"},
	"usage":        {notFound: "--free would free less than you asked for"},
}

// exitStatusHelp returns the section on the exit codes of a command.
func exitStatusHelp(command string) string {
	m := exitsOf[command]
	help := exitStatusHeading
	for _, row := range []struct {
		outcome.Outcome
		meaning string
	}{
		{outcome.Fine, cmp.Or(m.fine, "done")},
		{outcome.Failed, cmp.Or(m.failed, "failed, or the result is incomplete")},
		{outcome.Misuse, "wrong usage"},
		{outcome.Damage, m.damage},
		{outcome.NotFound, m.notFound},
	} {
		if row.meaning != "" {
			help += fmt.Sprintf("  %-4d %s\n", row.ExitCode(), row.meaning)
		}
	}
	return help + fmt.Sprintf("  %-4d interrupted", outcome.Interrupted.ExitCode())
}

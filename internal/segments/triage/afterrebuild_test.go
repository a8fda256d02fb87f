package triage

import "testing"

// Each row has the facts of a finished rebuild-index, and the kind of next step that it suggests. A fault of the disk or of a log comes
// first. Otherwise the step gets the needed files to where a broker reads them (WriteFiles is another run that writes them), and then
// checks them. A run without InPlace or ToOutDir is a dry run.
func TestTheNextStepAfterARebuild(t *testing.T) {
	for name, c := range map[string]struct {
		run  RebuildRun
		want FollowUp
	}{
		"nothing is damaged":               {RebuildRun{InPlace: true}, NoFollowUp},
		"a dry run has found damage":       {RebuildRun{Needed: true, Sparse: true}, WriteFiles},
		"a dry run on a read-only disk":    {RebuildRun{Needed: true, ReadOnly: true}, WriteFiles},
		"a dry run in an archive":          {RebuildRun{Needed: true, Archived: true}, UseOriginals},
		"the files were replaced":          {RebuildRun{Needed: true, InPlace: true, Written: true}, CheckAgain},
		"the files were written elsewhere": {RebuildRun{Needed: true, ToOutDir: true, Written: true}, WriteFiles},
		"the originals are read-only":      {RebuildRun{Needed: true, ToOutDir: true, Written: true, ReadOnly: true}, WriteFiles},
		"the release is too old":           {RebuildRun{Failed: true, LogDamaged: true, TooNew: true}, UpgradeKafka},
		"a log is missing":                 {RebuildRun{Failed: true, LeftOut: true}, ExamineLeftOut},
		"--in-place has skipped a log":     {RebuildRun{InPlace: true, Written: true, Failed: true, LeftOut: true}, ExamineLeftOut},
		"a log is damaged":                 {RebuildRun{Failed: true, LogDamaged: true}, ExamineLog},
		"--in-place on a read-only disk":   {RebuildRun{Failed: true, InPlace: true, Refused: true, ReadOnly: true}, WriteFiles},
		"a refusal for another reason":     {RebuildRun{Failed: true, InPlace: true, Refused: true, Needed: true}, NoFollowUp},
		"a refusal in --out-dir":           {RebuildRun{Failed: true, ToOutDir: true, Refused: true, ReadOnly: true}, NoFollowUp},
		"an index doesn't fit":             {RebuildRun{Failed: true, Refused: true, TooLarge: true}, MakeRoom},
		"--out-dir has the files already":  {RebuildRun{Failed: true, ToOutDir: true, Refused: true, OutDirUsed: true}, OtherOutDir},
		"startup rebuilds all bad indexes": {RebuildRun{Crashed: true}, CheckStartup},
		"startup leaves a bad index":       {RebuildRun{Crashed: true, Needed: true}, WriteFiles},
		"a bad sector":                     {RebuildRun{DiskFails: true, Failed: true, LogDamaged: true}, LeaveFailingDisk},
		"a bad sector in a replaced file":  {RebuildRun{DiskFails: true, InPlace: true, Written: true}, CheckAgain},
		"a dry run on remote segments":     {RebuildRun{Needed: true, Remote: true}, WriteForUpload},
		"remote indexes were written":      {RebuildRun{Needed: true, Remote: true, ToOutDir: true, Written: true}, Upload},
		"sparse remote indexes":            {RebuildRun{Sparse: true, Remote: true}, NoFollowUp},
		"sparse indexes":                   {RebuildRun{Sparse: true}, WriteDenser},
		"sparse ones in an archive":        {RebuildRun{Sparse: true, Archived: true}, NoFollowUp},
		"sparse ones on a read-only disk":  {RebuildRun{Sparse: true, InPlace: true, ReadOnly: true}, NoFollowUp},
	} {
		if got := c.run.FollowUp(); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

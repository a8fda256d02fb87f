package triage

import (
	"path"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// The baseline has a damaged log, a damaged index and a note. A known fault is only reported as gone if the run has checked its file
// and found no fault there. The result names those files. It adds "unused" if no known finding has matched, then "outside" if one of
// them is outside the run's paths, and then the other path under which the run has found that fault.
func TestWhatBecomesOfABaseline(t *testing.T) {
	at := func(code finding.Code, file string) *finding.Finding {
		f := sample(code)
		f.File = file
		return f
	}
	log := at(finding.BatchCRCMismatch, "in/a-0/0.log")
	index := at(finding.IndexNotIncreasing, "in/b-0/0.index")
	note := at(finding.OffsetGap, "in/c-0/0.log")
	note.Severity = finding.Info
	otherNote := *note
	otherNote.File = "in/b-0/0.log"
	all := extentOfRun{paths: []string{"in"}}
	type findings = []*finding.Finding
	for _, c := range []struct {
		name   string
		run    extentOfRun
		found  findings
		ignore finding.Code
		want   string
	}{
		{"all are still there", all, findings{log, index}, "", ""},
		{"one was repaired", all, findings{log}, "", "0.index"},
		{"both were repaired", all, nil, "", "0.log 0.index unused"},
		{"the working directory", extentOfRun{paths: []string{"."}}, findings{log}, "", "0.index"},
		{"the index's fault is only hidden", all, findings{log, index}, index.Code, ""},
		{"the damage looks different", all, findings{at(finding.LogGarbage, log.File), index}, "", ""},
		{"the index's log is unreadable", all, findings{log, at(finding.IOError, "in/b-0/0.log")}, "", ""},
		{"the index's directory is unreadable", all, findings{log, at(finding.IOError, "in/b-0")}, finding.IOError, ""},
		{"new damage elsewhere", all, findings{log, at(finding.LogGarbage, "in/d-0/0.log")}, "", "0.index"},
		{"a copy of the log has the same damage", all, findings{log, index, at(log.Code, "in/d-0/0.log")}, "", ""},
		{"only one partition was named", extentOfRun{paths: []string{"in/a-0"}}, findings{log}, "", ""},
		{"a named log was repaired", extentOfRun{paths: []string{log.File}}, nil, "", "0.log unused outside"},
		{"a topic was chosen", extentOfRun{paths: all.paths, filter: logdir.Filter{Topic: "b"}}, nil, "", "0.index unused"},
		{"segments were chosen", extentOfRun{paths: all.paths, filter: logdir.Filter{Newest: 1}}, nil, "", "unused"},
		{"only headers were read", extentOfRun{paths: all.paths, depth: sanity.Headers}, findings{index}, "", ""},
		{"a path with the same beginning", extentOfRun{paths: []string{"i"}}, nil, "", "unused outside"},
		{"an absolute path", extentOfRun{paths: []string{"/in"}}, findings{at(log.Code, "/"+log.File)}, "", "unused outside /in/a-0/0.log"},
		{"another working directory", extentOfRun{paths: []string{"."}}, findings{at(log.Code, "a-0/0.log")}, "", "unused outside a-0/0.log"},
		{"a bundle", extentOfRun{}, nil, "", "unused"},
		{"an archive around the index wasn't read", all, findings{log, at(finding.FileUnread, "in/b-0")}, finding.FileUnread, ""},
		{"a new note is beside the repaired index", all, findings{log, &otherNote}, "", "0.index"},
		{"headers are enough for an index", extentOfRun{paths: all.paths, depth: sanity.Headers}, findings{log}, "", "0.index"},
		{"the chosen topic is somewhere else", extentOfRun{paths: []string{"other"}, filter: logdir.Filter{Topic: "b"}}, findings{log}, "", ""},
	} {
		rules := Rules{FailOn: finding.Error, Ignore: []finding.Code{c.ignore}, Baseline: baselineOf(t, log, index, note)}
		check := func(emit Emit) (sanity.Summary, error) {
			for _, f := range c.found {
				_ = emit(new(*f))
			}
			return sanity.Summary{}, nil
		}
		result, err := rules.apply(t.Context(), check, func(*finding.Finding) error { return nil }, func(string) {}, c.run)
		if got := describeUse(result.Baseline); err != nil || got != c.want {
			t.Errorf("%s: got %q, want %q (%v)", c.name, got, c.want, err)
		}
	}
}

func describeUse(use BaselineUse) string {
	var words []string
	for _, known := range use.Gone {
		words = append(words, path.Base(known.File))
	}
	if use.Unused {
		words = append(words, "unused")
	}
	if use.Outside != nil {
		words = append(words, "outside")
	}
	return strings.TrimSpace(strings.Join(append(words, use.FoundAs), " "))
}

// A finding from --baseline can only be reported as gone if its file is below one of the run's paths. The path "." covers relative paths,
// but none that leaves the working directory, and no absolute one.
func TestWhatTheWorkingDirectoryReaches(t *testing.T) {
	run := extentOfRun{paths: []string{"."}}
	for file, want := range map[string]bool{"a-0/0.log": true, "../a-0/0.log": false, "/a-0/0.log": false} {
		if got := run.reaches(file); got != want {
			t.Errorf("%s: got %t", file, got)
		}
	}
}

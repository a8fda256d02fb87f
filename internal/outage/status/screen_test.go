package status_test

import (
	"encoding/json"
	"io/fs"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// jsonOf returns the objects that each passes on, one to a line.
func jsonOf(t *testing.T, each func(put func(any))) string {
	var out strings.Builder
	each(func(object any) {
		if err := json.NewEncoder(&out).Encode(object); err != nil {
			t.Fatal(err)
		}
	})
	return out.String()
}

// A bundle stores the screen without advice, because commands have the real paths.
func TestAScreenHasAdviceOnlyOnRequest(t *testing.T) {
	r := newScene(t).status(facts.Options{})
	step := advice.Do("", advice.Run("only-on-request"))
	r.Next = step
	r.CatchUp = step
	r.Preconditions[0].Next = step
	r.Costs.Others = []string{"only-on-request"}
	r.Problems = []*repair.Remedy{{Finding: new(finding.Finding), Step: step}}
	for commands, want := range map[status.Commands]int{status.WithCommands: 5, status.WithoutCommands: 0} {
		if got := jsonOf(t, r.Screen(status.Verbatim, commands).Each); strings.Count(got, "only-on-request") != want {
			t.Errorf("with commands: %v: %s", commands, got)
		}
	}
	r.Question = new(advice.Question)
	if r.Screen(status.Verbatim, status.WithCommands).Command != nil {
		t.Error("a question has placeholders, so a script must not get it as the command")
	}
}

func TestAProblemObjectHasItsPartitionAndStake(t *testing.T) {
	r := status.Unplanned(facts.Stored())
	r.Problems = []*repair.Remedy{{Partition: "orders-0", Finding: new(finding.Finding), AtStake: &facts.RecordCount{Records: 7}}}
	got := jsonOf(t, r.Screen(status.Verbatim, status.WithoutCommands).Each)
	if !strings.Contains(got, `"partition":"orders-0"`) || !strings.Contains(got, `"atStake":7`) || strings.Contains(got, `"loose"`) {
		t.Error(got)
	}
}

func TestWhatAScreenSaysAboutTheLogDirs(t *testing.T) {
	type marks struct{ isNew, withoutHistory, loose, searched bool }
	newDisk := func(s *scene) { s.NewDisk(); s.Given = []string{"new"} }
	above := func(s *scene) { s.Given = []string{"."} }
	for name, c := range map[string]struct {
		change func(*scene)
		want   marks
	}{
		"a used log dir":      {func(*scene) {}, marks{}},
		"one without records": {func(s *scene) { s.Remove("data/orders-0") }, marks{}},
		"a new disk":          {newDisk, marks{isNew: true, withoutHistory: true}},
		"a restored disk":     {func(s *scene) { newDisk(s); s.Rename("data/orders-0", "new/orders-0") }, marks{withoutHistory: true}},
		"a new controller":    {func(s *scene) { newDisk(s); s.Configure(staticController, "new") }, marks{isNew: true}},
		"a copied partition":  {func(s *scene) { s.Rename("data/orders-0", "orders-0"); s.Given = []string{"orders-0"} }, marks{loose: true}},
		"the directory above": {func(s *scene) { above(s); s.EditMeta("data", "node.id=1", "node.id=0") }, marks{searched: true}},
		"with --config":       {func(s *scene) { above(s); s.Configure(scenes.Combined, "data") }, marks{}},
		"an unknown broker":   {func(s *scene) { above(s); s.Remove("data/meta.properties") }, marks{}},
	} {
		s := newScene(t)
		c.change(s)
		screen := s.status(facts.Options{}).Screen(status.Verbatim, status.WithoutCommands)
		if got := (marks{screen.LogDirs[0].New, screen.WithoutHistory, screen.OutsideLogDir, screen.Searched}); got != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestOnlyAFinishedFullCheckIsHealthy(t *testing.T) {
	s := newScene(t)
	full := s.status(facts.Options{})
	for name, c := range map[string]struct {
		report *status.Report
		state  status.State
		exit   int
	}{
		"full":        {full, status.Healthy, 0},
		"quick":       {s.status(facts.Options{Depth: facts.Quick}), status.Unchecked, 0},
		"interrupted": {status.SoFar(&facts.InterruptedError{Report: &full.Report}), status.Unchecked, 130},
	} {
		screen := c.report.Screen(status.Verbatim, status.WithoutCommands)
		promisesAll := strings.Contains(jsonOf(t, screen.Each), "every batch")
		if screen.State != c.state || screen.Outcome.ExitCode() != c.exit || promisesAll != (c.state == status.Healthy) {
			t.Errorf("%s: %+v", name, screen)
		}
	}
}

func TestTheObjectsOfAForecast(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*scene)
		want   string
		exit   int
	}{
		"an intact log":        {func(*scene) {}, `"logEndOffset":4`, 0},
		"expired records":      {func(s *scene) { s.Now = scenes.Written.AddDate(1, 0, 0) }, `"expiring":4`, 0},
		"a damaged checkpoint": {func(s *scene) { s.Write("data/log-start-offset-checkpoint", "?") }, `"logStarts":"malformed"`, 3},
	} {
		s := newScene(t)
		c.change(s)
		f := s.status(facts.Options{Forecast: true}).Forecast(t.Context())
		got := jsonOf(t, func(put func(any)) { f.Each(status.Verbatim, put) })
		if !strings.Contains(got, c.want) || f.Outcome().ExitCode() != c.exit {
			t.Errorf("%s: exit %d: %s", name, f.Outcome().ExitCode(), got)
		}
	}
}

func TestOnlyALogDirWithFilesWasShutDownCleanly(t *testing.T) {
	for name, c := range map[string]struct {
		removed []string
		blank   bool
		clean   bool
	}{
		"a clean shutdown": {clean: true},
		"a crash":          {removed: []string{".kafka_cleanshutdown"}},
		"no partitions":    {removed: []string{"*-0"}, clean: true},
		"only partitions":  {removed: []string{"*.*", "*-checkpoint"}},
		"nothing":          {removed: []string{"*"}, blank: true},
	} {
		s := newScene(t)
		s.Configure(scenes.Combined, "data")
		for _, pattern := range c.removed {
			for _, path := range s.Glob("data/" + pattern) {
				s.Remove(path)
			}
		}
		screen := s.status(facts.Options{}).Screen(status.Verbatim, status.WithoutCommands)
		if screen.Blank != c.blank || screen.Clean != c.clean {
			t.Errorf("%s: blank: %t, clean: %t", name, screen.Blank, screen.Clean)
		}
	}
}

func TestAScreenShowsTimeUnitsAndWhatWasNotRead(t *testing.T) {
	r := newScene(t).status(facts.Options{})
	r.Dirs[0].Replicas[0].TimeUnit = timeunit.Seconds
	r.Dirs[0].Evidence.Elsewhere = []statefile.UUID{{7}}
	r.Unread = []error{fs.ErrPermission}
	screen := r.Screen(status.Verbatim, status.WithoutCommands)
	if len(screen.TimeUnits) != 1 || screen.Elsewhere != 1 || screen.Outcome.ExitCode() != 1 {
		t.Errorf("%+v", screen)
	}
}

// orders-0 has the offsets 0 to 3.
func TestALogIsOnlyExpiringIfAllItsRecordsExpire(t *testing.T) {
	s := newScene(t)
	s.Given = []string{"data/orders-0"}
	f := s.status(facts.Options{Forecast: true}).Forecast(t.Context())
	for last, want := range map[int64]string{2: `"expiring":0`, 3: `"expiring":4`} {
		f.Dirs[0].Replicas[0].ExpiresEarly = &facts.EarlyExpiry{LastOffset: last}
		if got := jsonOf(t, func(put func(any)) { f.Each(status.Verbatim, put) }); !strings.Contains(got, want) {
			t.Errorf("up to offset %d: %s", last, got)
		}
	}
}

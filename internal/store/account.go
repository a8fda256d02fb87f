package store

import (
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/text"
)

// Account is what a run has read of the files that it was given. The last line and the exit
// code of a reading command follow from it. Several goroutines may use it.
type Account struct {
	mutex   sync.Mutex
	tallies [readings]Tally
	// unproven has the paths of weight Unproven that the user hasn't accepted.
	unproven map[string]bool
}

// Tally counts the files with one reading.
type Tally struct {
	Reading Reading
	Count   int64
	First   string // the smallest path, so that the order of the workers doesn't show
}

// String returns words such as "2 indexes without a .log".
func (t Tally) String() string {
	row := &readingRows[t.Reading]
	return text.Count(t.Count, row.noun) + " " + row.why
}

// Sheet is what a reader did with the files of one directory, by path.
type Sheet map[string]Reading

// Account returns the account of the run.
func (s *Store) Account() *Account { return &s.account }

// Add enters one path.
func (a *Account) Add(path string, r Reading) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	t := &a.tallies[r]
	if t.Count == 0 || path < t.First {
		t.First = path
	}
	t.Reading = r
	t.Count++
	if r.Weight() != Unproven {
		return
	}
	if a.unproven == nil {
		a.unproven = map[string]bool{}
	}
	a.unproven[path] = true
}

// Settle enters a sheet, and each listed file that the sheet lacks. Of those, a file that a
// broker uses gets the reading rest.
func (a *Account) Settle(listed []logdir.Entry, sheet Sheet, rest Reading) {
	for path, r := range sheet {
		a.Add(path, r)
	}
	for i := range listed {
		e := &listed[i]
		_, entered := sheet[e.Path]
		switch {
		case entered:
		case e.File.Kind == logdir.KindUnknown:
			a.Add(e.Path, Foreign)
		case e.File.Suffix != logdir.NoSuffix, e.File.RemoteID != "":
			a.Add(e.Path, NotNeeded)
		default:
			a.Add(e.Path, rest)
		}
	}
}

// Settle is Account.Settle for a partition. It knows which segments the user chose.
func (s *Store) Settle(p *logdir.Partition, sheet Sheet, rest Reading) {
	chosen := s.Filter().Chosen(p)
	var listed []logdir.Entry
	for _, e := range p.Files() {
		if _, entered := sheet[e.Path]; entered || chosen(e) {
			listed = append(listed, e)
		} else {
			s.account.Add(e.Path, NotChosen)
		}
	}
	s.account.Settle(listed, sheet, rest)
}

// Accept keeps a file and its directory from failing the run, because a baseline knows of
// the file, or the user ignores its finding. They stay unchecked.
func (a *Account) Accept(path string) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	delete(a.unproven, path)
	delete(a.unproven, logdir.Parent(path))
}

// Unproven reports whether a path fails a run that finds no damage.
func (a *Account) Unproven(path string) bool {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return a.unproven[path]
}

// Fails reports whether the run could not check what it was asked to. A missing log
// doesn't outrank damage, because it is usually a part of that damage.
func (a *Account) Fails(damage bool) bool {
	if a.Worst() == Failed {
		return true
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return !damage && len(a.unproven) > 0
}

// Worst returns the largest weight in the account.
func (a *Account) Worst() Weight {
	worst := Harmless
	for _, t := range a.LeftOut() {
		worst = max(worst, t.Reading.Weight())
	}
	return worst
}

// LeftOut returns the tallies that limit the verdict.
func (a *Account) LeftOut() []Tally {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	return slices.DeleteFunc(slices.Clone(a.tallies[:]), func(t Tally) bool {
		return t.Count == 0 || t.Reading.Weight() == Harmless
	})
}

// Count returns how many paths were checked to an extent.
func (a *Account) Count(e Extent) (n int64) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	for _, t := range a.tallies {
		if t.Reading.Extent() == e {
			n += t.Count
		}
	}
	return n
}

// openAccount enters what is left out before any reader begins.
func (s *Store) openAccount() {
	for _, path := range s.foreign {
		s.account.Add(path, Foreign)
	}
	if !s.Filter().ChoosesPartitions() {
		return
	}
	for _, ref := range s.allPartitions() {
		if !s.Filter().Match(ref.Dir) {
			s.account.Add(ref.Path, PartitionNotChosen)
		}
	}
}

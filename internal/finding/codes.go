package finding

import "strings"

// Codes lists all codes, in the order of their explanations.
var Codes = func() []Code {
	var all []Code
	for _, e := range Explanations() {
		all = append(all, e.Code)
	}
	return all
}()

// explanationByCode indexes the tables in the explain_*.go files, which chapters lists.
var explanationByCode = func() map[Code]*Explanation {
	m := make(map[Code]*Explanation)
	for _, c := range chapters {
		for i := range c.Explanations {
			m[c.Explanations[i].Code] = &c.Explanations[i]
		}
	}
	return m
}()

// row returns the code's row in those tables. A report that a newer kafsck has saved may have an unknown code. To be
// safe, that counts as an error after which the logs may be incomplete, so that kafsck doesn't advise a startup.
func (c Code) row() *Explanation {
	if e, known := explanationByCode[c]; known {
		return e
	}
	return &Explanation{Code: c, Severity: Error, precondition: NeedsCompleteLogs}
}

// ParseCode returns the code with this name; false if there is none.
func ParseCode(name string) (Code, bool) {
	c := Code(name)
	_, known := explanationByCode[c]
	return c, known
}

// Severity returns the usual severity of findings with this code. Circumstances
// may change it.
func (c Code) Severity() Severity { return c.row().Severity }

// Unchecked reports whether a finding with this code means "could not check":
// the run then ends with exit code 1 (the check is incomplete), not 3 (damage was found).
func (c Code) Unchecked() bool { return c.row().area == AreaUnchecked }

// IsTail reports whether the code is for what a crash leaves at the end of a log: an
// incomplete batch, or zeros.
func (c Code) IsTail() bool { return c == LogTornTail || c == LogZeroTail }

// IsUnreadableSnapshot reports whether the code is for a producer snapshot that a broker deletes if it tries to load it.
func (c Code) IsUnreadableSnapshot() bool {
	return c == SnapshotCRCMismatch || c == SnapshotSize || c == SnapshotVersion
}

// Area returns the subject of the code. The next steps depend on it.
func (c Code) Area() Area { return c.row().area }

// ShortName names the fault in a few words, for a cell of a table.
func (c Code) ShortName() string {
	row := c.row()
	switch {
	case row.shortName != "":
		return row.shortName
	case row.area == AreaIndex: // such a code begins with the kind of its file
		kind, _, _ := strings.Cut(string(c), "-")
		return "wrong ." + kind
	case row.class == BrokenBytes && row.area == AreaLog:
		return "damaged bytes"
	case row.class == Misplaced:
		return "wrong offset"
	}
	return strings.ReplaceAll(string(c), "-", " ")
}

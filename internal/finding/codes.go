package finding

// Codes lists all codes, in the order of their explanations.
var Codes = func() []Code {
	var all []Code
	for _, e := range Explanations() {
		all = append(all, e.Code)
	}
	return all
}()

// entry is what the table of explanations has for a code.
type entry struct {
	*Explanation
	area Area
}

var entries = func() map[Code]entry {
	m := make(map[Code]entry)
	for i := range chapters {
		c := &chapters[i]
		for j := range c.Explanations {
			m[c.Explanations[j].Code] = entry{&c.Explanations[j], c.Area}
		}
	}
	return m
}()

// ParseCode returns the code with this name; false if there is none.
func ParseCode(name string) (Code, bool) {
	c := Code(name)
	_, known := entries[c]
	return c, known
}

// Severity returns the usual severity of findings with this code. Circumstances
// may change it.
func (c Code) Severity() Severity {
	if e, ok := entries[c]; ok {
		return e.Severity
	}
	return Error
}

// Unchecked reports whether a finding with this code means "could not check":
// the run then ends with exit code 1, not 3.
func (c Code) Unchecked() bool { return entries[c].area == AreaUnchecked }

// IsTail reports whether the code is for what a crash leaves at the end of a log: an
// incomplete batch, or zeros.
func (c Code) IsTail() bool { return c == LogTornTail || c == LogZeroTail }

// Area returns the subject of the code. The next steps depend on it.
func (c Code) Area() Area { return entries[c].area }

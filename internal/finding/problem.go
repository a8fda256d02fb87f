package finding

// threshold is the lowest severity at which the findings of a code are problems.
type threshold uint8

const (
	problemIfError threshold = iota
	problemIfWarning
	problemAlways
)

// IsProblem reports whether a finding needs the operator's attention, so that kafsck status shows it and a repair
// deals with it. That is true of errors, unless they only say that a file couldn't be checked, and of the milder
// findings whose row says so.
func IsProblem(f *Finding) bool {
	switch f.Code.row().problem {
	case problemAlways:
		return true
	case problemIfWarning:
		return f.Severity >= Warning
	}
	return f.Severity == Error && !f.Code.Unchecked()
}

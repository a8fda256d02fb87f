package render

import (
	"encoding/xml"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/sanity"
)

// suiteLimit is how many findings of one suite are written individually; of the rest, only the failing ones are
// counted. A suite begins with its counts, so it is kept in memory until it is complete.
const suiteLimit = 5000

// JUnit writes JUnit XML, which CI systems show as test results. Each partition
// directory is a testsuite, with a failed testcase for each finding that fails the
// check (an error, in JUnit's terms, if something could not be checked). Other
// findings are in the suite's system-out. Files that were not read are an error, or
// skipped if they don't fail the check. Any other suite has one testcase that passed.
type JUnit struct {
	lines  // writes the output, and keeps the first write error in err
	fails  Fails
	opened bool
	suite  suite
}

type suite struct {
	cases            strings.Builder
	notes            strings.Builder
	count            int // all findings, including those beyond suiteLimit
	written          int
	failures, errors int
	skipped          int
	unlisted         int // number of failing findings beyond suiteLimit
	dir              string
}

// NewJUnit returns a JUnit that writes to w; fails decides which findings are
// failures.
func NewJUnit(w io.Writer, fails Fails) *JUnit {
	return &JUnit{lines: lines{w: w}, fails: fails}
}

// Finding keeps a finding for the current suite.
func (j *JUnit) Finding(f *finding.Finding) error {
	s := &j.suite
	if s.count == 0 {
		s.dir = filepath.Dir(f.File)
	}
	s.count++
	failing := j.fails(f)
	if s.written == suiteLimit {
		if failing {
			s.unlisted++
		}
		return j.err
	}
	s.written++
	if !failing {
		fmt.Fprintf(&s.notes, "%s %s: %s: %s\n", f.Severity, f.Code, text.Quote(finding.ShownPath(f)), sentence(f))
		return j.err
	}
	element := "failure"
	if f.Code.Unchecked() {
		element = "error"
		s.errors++
	} else {
		s.failures++
	}
	name := string(f.Code)
	if at := Place(f); at != "" {
		name += " at " + at
	}
	path := escapeXML(finding.ShownPath(f))
	fmt.Fprintf(&s.cases, "    <testcase name=\"%s\" classname=\"%s\" file=\"%s\">\n      <%s type=\"%s\" message=\"%s\">",
		escapeXML(name), path, path, element, escapeXML(string(f.Code)), escapeXML(f.Message))
	s.cases.WriteString(path)
	s.cases.WriteString("\n" + escapeXML(sentence(f)))
	if e, ok := finding.Explain(f.Code); ok {
		s.cases.WriteString("\n" + escapeXML(e.Title) + "\nkafsck explain " + string(f.Code))
	}
	fmt.Fprintf(&s.cases, "</%s>\n    </testcase>\n", element)
	return j.err
}

// unread adds the testcase for files that were left out for one reason. files.Reading is that reason, such as
// "no-log", and files.First is the path of the first file.
func (s *suite) unread(files sanity.LeftOut) {
	message := files.String()
	if files.Cause != "" {
		message += "; " + files.Cause
	}
	outcome := "skipped"
	if files.Fails {
		outcome = fmt.Sprintf("error type=%q", files.Reading)
		s.errors++
	} else {
		s.skipped++
	}
	path := escapeXML(files.First)
	fmt.Fprintf(&s.cases, "    <testcase name=\"%s\" classname=\"%s\" file=\"%s\">\n      <%s message=\"%s\"/>\n    </testcase>\n",
		files.Reading, path, path, outcome, escapeXML(message))
}

// EndUnit writes the findings since the last call as the suite for path. A unit is a partition directory, or another
// file or directory whose check is complete. leftOut are its files that weren't read completely.
func (j *JUnit) EndUnit(path string, leftOut []sanity.LeftOut) error {
	j.open()
	s := &j.suite
	for _, files := range leftOut {
		if files.Reading.Weight() >= store.Incomplete { // not those that the user chose to skip, for example
			s.unread(files)
		}
	}
	if s.unlisted > 0 {
		fmt.Fprintf(&s.cases, "    <testcase name=\"more findings\" classname=\"%s\">\n      <failure message=\"%d more findings are not listed; --format json lists all\"/>\n    </testcase>\n",
			escapeXML(path), s.unlisted)
		s.failures++
	}
	tests := s.failures + s.errors + s.skipped
	if tests == 0 {
		fmt.Fprintf(&s.cases, "    <testcase name=\"sanity-check\" classname=\"%s\"/>\n", escapeXML(path))
		tests = 1
	}
	counts := fmt.Sprintf(`tests="%d" failures="%d" errors="%d"`, tests, s.failures, s.errors)
	if s.skipped > 0 {
		counts += fmt.Sprintf(` skipped="%d"`, s.skipped)
	}
	j.write(fmt.Sprintf("  <testsuite name=\"%s\" %s>\n", escapeXML(path), counts), s.cases.String())
	if s.notes.Len() > 0 {
		j.write("    <system-out>", escapeXMLText(s.notes.String()), "</system-out>\n")
	}
	j.write("  </testsuite>\n")
	j.suite = suite{}
	return j.err
}

// Close ends the document. Findings without a unit get their own suite, named after
// the directory of the first.
func (j *JUnit) Close(Outcome) error {
	j.open()
	if j.suite.count > 0 {
		_ = j.EndUnit(j.suite.dir, nil) // j keeps the error
	}
	j.write("</testsuites>\n")
	return j.err
}

func (j *JUnit) open() {
	if !j.opened {
		j.opened = true
		j.write(xml.Header, "<testsuites name=\"kafsck sanity-check\">\n")
	}
}

// escapeXML makes s safe for an attribute or an element: characters that XML can't
// contain are written as visible escapes.
func escapeXML(s string) string { return escapeXMLText(text.Quote(s)) }

// escapeXMLText is escapeXML for text that has been through text.Quote already and
// whose line ends are kept.
func escapeXMLText(s string) string {
	return xmlEscapes.Replace(s)
}

var xmlEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&#34;", "'", "&#39;")

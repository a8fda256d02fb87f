package described

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// This file joins the lines into which a terminal or a mail program has broken a row of the output of
// kafka-topics.sh --describe. A row consists of labels with values, and ends with lists of brokers:
//
//	Topic: orders  Partition: 0  Leader: 1  Replicas: 1,2  Isr: 1,2  Elr:

// unwrapper passes on each row of kafka-topics.sh once the next line shows that it has ended.
type unwrapper struct {
	visit func(line) error
	// wrapped means that some row has had more than one line.
	wrapped bool

	first  line   // of the row that is being joined; its number is 0 if there is none
	prefix string // the text before the row on its first line, such as "> ", which the next lines may repeat
	joined strings.Builder
	// needsMore means that the row has no "Isr:" yet, so any text may continue it. The summary row of a topic never
	// has one.
	needsMore bool
}

var (
	// restOfRow matches the end of a partition's row from any byte of its lists on, as in
	// ",1  Elr: 2", "lr: 2" or "3". Its parts are the rest of a list, any labels with their values, and the
	// beginning of a label that the next line completes. The longest label, MarkedForDeletion, has 17 letters.
	restOfRow = regexp.MustCompile(`^[\s\d,NA/]*(?:Adding|Removing)?(?:[A-Za-z]*(?: Replicas)?:(?:[\s\d,]|N/A|true|false)*)*(?:[A-Za-z/]{0,17}|(?:Adding|Removing) [A-Za-z]*)$`)
)

var errStrayPart = errors.New("a part of a row has no beginning, as if the output was wrapped or cut; " + redirectAdvice)

// add takes the next line, which may begin a new row, continue the current row, or be unrelated text.
func (u *unwrapper) add(l line) error {
	if start := rowStart(l.text); start >= 0 {
		err := u.flush()
		u.first = l
		u.prefix = strings.TrimRight(l.text[:start], " \t")
		u.append(l.text[start:])
		return err
	}
	if isLogged(l.text) { // a message of the client's log is never part of a row
		return u.flush()
	}
	rest := withoutPrefix(l.text, u.prefix)
	if u.prefix != "" && rest != l.text {
		rest = strings.TrimPrefix(rest, " ")
	}
	hasLists := strings.Contains(rest, "Replicas:") || strings.Contains(rest, "Isr:") || strings.Contains(rest, "Elr:")
	switch {
	case strings.TrimSpace(rest) == "":
		return nil
	case u.first.number == 0 && hasLists: // the end of a row whose beginning is missing
		return l.withLineNumber(errStrayPart)
	case u.first.number == 0: // a prompt or other text between rows
		return nil
	case !u.needsMore && !hasLists && !continuesLists(rest): // the row was complete, and other text follows
		return u.flush()
	}
	u.wrapped = true
	u.first.unterminated = l.unterminated
	before := u.joined.String()
	if !strings.HasSuffix(before, " ") && startsWithLabel(rest) && !splitsLabel(before, rest) {
		u.joined.WriteByte(' ')
	}
	u.append(rest)
	return nil
}

func (u *unwrapper) append(part string) {
	isFirst := u.joined.Len() == 0
	u.joined.WriteString(part)
	joined := u.joined.String()
	// Search only the new part, and the three bytes before it, in case the line break was inside "Isr:".
	newText := joined[max(0, len(joined)-len(part)-len("Isr")):]
	hasISR := strings.Contains(newText, "Isr:") || strings.Contains(newText, "isr:")
	u.needsMore = (isFirst || u.needsMore) && !hasISR
}

// flush passes on the row that is being joined.
func (u *unwrapper) flush() error {
	if u.first.number == 0 {
		return nil
	}
	whole := u.first
	whole.text = u.joined.String()
	u.first = line{}
	u.joined.Reset()
	return u.visit(whole)
}

// continuesLists reports whether a line is the rest of a row, rather than a prompt or a message. restOfRow also
// matches any short word, so a line with only letters must be a part of a label: "LastKn" is, and "Thanks" isn't.
func continuesLists(s string) bool {
	if !restOfRow.MatchString(s) {
		return false
	}
	word := strings.TrimSpace(s)
	isPart := func(l label) bool { return strings.Contains(string(l), strings.ToLower(word)) }
	return strings.ContainsAny(s, "0123456789,:/") || slices.ContainsFunc(labels, isPart)
}

// startsWithLabel reports whether a line begins with a label such as "Isr:". The line break has then replaced the
// space before the label.
func startsWithLabel(s string) bool {
	if strings.HasPrefix(s, "Adding") || strings.HasPrefix(s, "Removing") {
		return true
	}
	fields := fieldsOf(s)
	return len(fields) > 0 && fields[0].start == 0 && 'A' <= s[0] && s[0] <= 'Z'
}

// splitsLabel reports whether a line break is within a label, as between "LastKnown" and "Elr:".
func splitsLabel(before, after string) bool {
	end, _, _ := strings.Cut(after, ":")
	tail := before[max(0, len(before)-len(labelMarkedForDeletion)):] // no label is longer
	beginning := tail[strings.LastIndexAny(tail, " \t")+1:]
	return beginning != "" && slices.Contains(labels, label(strings.ToLower(beginning+end)))
}

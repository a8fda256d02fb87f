package statusview

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// LockedOutText names the transactional producers that can't write, and says what to do. It is "" if there is none.
func LockedOutText(all []status.LockedOutObject) string {
	if len(all) == 0 {
		return ""
	}
	var names []string
	for _, producer := range all {
		names = append(names, strconv.Quote(producer.TransactionalID))
	}
	if len(all) == 1 {
		return producersText(names) + " is locked out, which kafsck can't repair. Before you restart its application, " + lockOutRemedy(all, "it")
	}
	return producersText(names) + " are locked out, which kafsck can't repair. Before you restart their applications, " + lockOutRemedy(all, "each")
}

func lockOutRemedy(all []status.LockedOutObject, whom string) string {
	var remedies []string
	if slices.ContainsFunc(all, func(p status.LockedOutObject) bool { return !p.Streams }) {
		remedies = append(remedies, "give "+whom+" a new transactional.id")
	}
	if slices.ContainsFunc(all, func(p status.LockedOutObject) bool { return p.Streams }) {
		remedies = append(remedies, "delete the file kafka-streams-process-metadata in the state.dir of Kafka Streams")
	}
	return strings.Join(remedies, ", or ")
}

// IncompleteText warns that a lost end has broken exactly-once processing. It is "" for nil. After the repair, it is
// only a reminder, without the producers.
func IncompleteText(found *status.IncompleteObject) string {
	if found == nil {
		return ""
	}
	whose := "transactions"
	if !found.Repaired {
		var names []string
		for _, p := range found.Producers {
			name := text.Int(p.ProducerID)
			if p.TransactionalID != "" {
				name = strconv.Quote(p.TransactionalID)
			}
			names = append(names, name)
		}
		whose += " of " + producersText(names)
	}
	if found.IfOnlyBroker {
		whose = "without another replica, " + whose
	}
	return fmt.Sprintf("%s since %s may be incomplete or repeated", whose, incompleteSince(found))
}

// IncompleteWithRemedy is IncompleteText with what to do about it, which only matters after the repair.
func IncompleteWithRemedy(found *status.IncompleteObject) string {
	if found == nil {
		return ""
	}
	return IncompleteText(found) + ". Check the applications' output since then, or rewind their consumer groups to that time with kafsck groups --at, which repeats records"
}

func incompleteSince(found *status.IncompleteObject) string {
	return time.UnixMilli(found.Since).UTC().Format(time.RFC3339)
}

// producersText names the first of some producers, and counts the others.
func producersText(names []string) string {
	const mostNamed = 3
	noun := text.Plural(len(names), "producer")
	if others := len(names) - mostNamed; others > 0 {
		names = append(names[:mostNamed:mostNamed], text.Number(others)+" more (see --format json)")
	}
	return noun + " " + text.List(names, "and")
}

package statusview

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/text"
)

// lockedOutText names the transactional producers that can't write, and says what to do. It is "" if there is none.
func lockedOutText(all []status.LockedOutObject) string {
	switch len(all) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("producer %q is locked out, because its coordinator has lost epochs that %s has: give it a new transactional.id",
			all[0].TransactionalID, all[0].Partition)
	}
	const mostNamed = 3
	var names []string
	for _, producer := range all[:min(len(all), mostNamed)] {
		names = append(names, fmt.Sprintf("%q", producer.TransactionalID))
	}
	if others := len(all) - mostNamed; others > 0 {
		names = append(names, text.Number(others)+" more (see --format json)")
	}
	return "producers " + text.List(names, "and") + " are locked out, because their coordinators have lost epochs: give each a new transactional.id"
}

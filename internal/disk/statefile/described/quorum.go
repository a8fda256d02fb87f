package described

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Quorum is the output of `kafka-metadata-quorum.sh describe --replication`: what the
// leader of the controllers knows about each copy of the metadata log.
type Quorum struct {
	Leader Member
	// Voters include the leader. Observers fetch the log, but don't vote.
	Voters, Observers []Member
}

// Member is one row. Its times are epoch milliseconds by the leader's clock, or −1 for never.
// Those of the leader are the time of the output.
type Member struct {
	Node                    int32
	LogEnd                  int64
	LastFetch, LastCaughtUp int64
	// DirectoryID is zero before Kafka 3.9, and for the voters of a static quorum.
	DirectoryID statefile.UUID
}

// maxFetchAgeMs is the maximum age, in milliseconds, of a running member's last fetch. An idle member
// fetches twice a second, and the leader only notes that it has caught up at the following fetch.
const maxFetchAgeMs = 3000

// CaughtUp returns the voters that had the leader's whole log just before the output.
func (q *Quorum) CaughtUp() (nodes []int32) {
	for _, m := range q.Voters {
		if q.isRecent(m.LastCaughtUp) {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

// Runs reports whether a node has fetched just before the output.
func (q *Quorum) Runs(node int32) bool {
	return slices.ContainsFunc(slices.Concat(q.Voters, q.Observers), func(m Member) bool { return m.Node == node && q.isRecent(m.LastFetch) })
}

func (q *Quorum) isRecent(time int64) bool {
	return time >= 0 && q.Leader.LastFetch-time <= maxFetchAgeMs
}

// ErrNoLeader is an error of ReadQuorum.
var ErrNoLeader = errors.New("no leader is described; expected the output of kafka-metadata-quorum.sh describe --replication. " +
	"If that command times out although a broker answers, no majority of the controllers is running")

// ReadQuorum parses the output of Kafka 3.3 and later. It skips what is before the header. It
// refuses a row that is cut short or wrapped, and a second table, because a repair may move a
// metadata log away based on this output.
func ReadQuorum(r io.Reader) (*Quorum, error) {
	var table quorumTable
	err := eachLine(r, limit.Quorum, func(l line) error {
		if err := table.addLine(l.text); err != nil {
			return l.withLineNumber(err)
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case table.Leader.LastFetch <= 0:
		return nil, ErrNoLeader
	}
	return &table.Quorum, nil
}

// quorumTable builds a Quorum from lines.
type quorumTable struct {
	Quorum
	header []string
	// prefix is the text before the header on its line, such as "kafka-2 | " from docker compose.
	prefix string
}

var (
	quorumHeader = regexp.MustCompile(`\bNodeId(?:\s|$)`)
	quorumStatus = regexp.MustCompile(`\d\s+(?:Leader|Follower|Observer)\s*$`)
)

func (t *quorumTable) addLine(s string) error {
	if at := quorumHeader.FindStringIndex(s); at != nil {
		return t.begin(s[:at[0]], strings.Fields(s[at[0]:]))
	}
	cells := strings.Fields(withoutPrefix(s, t.prefix))
	if t.header == nil || len(cells) == 0 {
		return nil
	}
	// withoutPrefix only allows for other digits, as in a timestamp. It leaves a prefix that names another container.
	hasOtherPrefix := t.prefix != "" && len(cells) > len(t.header) && quorumStatus.MatchString(s)
	if hasOtherPrefix {
		cells = cells[len(cells)-len(t.header):]
	}
	// A row begins with a node id and ends with a status. A line with only one of the two is a damaged row, which add
	// refuses. Any other line, such as a prompt, is skipped.
	// A message of the client's own log (isLogged) may begin with a number too.
	beginsRow := strings.Trim(cells[0], "0123456789") == "" && !isLogged(s)
	if !beginsRow && !quorumStatus.MatchString(s) {
		return nil
	}
	return t.add(t.header, cells)
}

func (t *quorumTable) begin(prefix string, header []string) error {
	if t.header != nil {
		return errors.New("a second table begins; save only the newest output")
	}
	if !slices.Contains(header, "Status") {
		return errors.New("the header is wrapped or cut short; " + redirectAdvice)
	}
	t.prefix = strings.TrimRight(prefix, " \t")
	t.header = header
	return nil
}

func (q *Quorum) add(header, cells []string) error {
	if len(cells) != len(header) {
		return errors.New("the row is wrapped or cut short, or was printed with --human-readable; " + redirectAdvice)
	}
	var parseErr error
	number := func(column string, bits int) int64 {
		i := slices.Index(header, column)
		if i < 0 {
			parseErr = fmt.Errorf("the column %s is missing", column)
			return 0
		}
		n, err := strconv.ParseInt(cells[i], 10, bits)
		if err != nil {
			parseErr = fmt.Errorf("%s is not a number", column)
		}
		return n
	}
	m := Member{
		Node:         int32(number("NodeId", 32)),
		LogEnd:       number("LogEndOffset", 64),
		LastFetch:    number("LastFetchTimestamp", 64),
		LastCaughtUp: number("LastCaughtUpTimestamp", 64),
	}
	if i := slices.Index(header, "DirectoryId"); i >= 0 && parseErr == nil {
		if m.DirectoryID, parseErr = statefile.ParseUUID(cells[i]); parseErr != nil {
			parseErr = errors.New("DirectoryId is not a valid id")
		}
	}
	switch status := cells[len(cells)-1]; {
	case parseErr != nil:
		return parseErr
	case status == "Observer": // includes a voter whose disk was replaced, so its id may appear twice
		q.Observers = append(q.Observers, m)
	case slices.ContainsFunc(q.Voters, func(o Member) bool { return o.Node == m.Node }):
		return fmt.Errorf("voter %d is listed twice", m.Node)
	case status == "Leader":
		q.Leader = m
		q.Voters = append(q.Voters, m)
	case status == "Follower":
		q.Voters = append(q.Voters, m)
	default:
		return errors.New("the status is none of Leader, Follower and Observer, as if the row was wrapped or cut; " + redirectAdvice)
	}
	return nil
}

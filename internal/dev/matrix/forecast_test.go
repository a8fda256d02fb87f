//go:build linux

package matrix

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/cmd"
)

func kafsck(t *testing.T, args ...string) (stdout []byte, exit int) {
	t.Helper()
	var out, messages bytes.Buffer
	exit = cmd.Run(t.Context(), args, cmd.Streams{Out: &out, Err: &messages})
	if exit == 2 {
		t.Fatalf("%q: %s", args, &messages)
	}
	return out.Bytes(), exit
}

// flags tell kafsck what an operator knows: the configuration, the release and the user.
func (b broker) flags(home string) []string {
	user := fmt.Sprint(cmp.Or(os.Getuid(), brokerUser), ":", cmp.Or(os.Getgid(), brokerUser))
	return []string{"--config", home + "/server.properties", "--kafka-version", b.version, "--user", user}
}

// forecast is the answer of status.
type forecast struct {
	start string
	exit  int
	codes []string
}

func (b broker) forecast(t *testing.T, home, depth string) (f forecast) {
	t.Helper()
	var stdout []byte
	stdout, f.exit = kafsck(t, append([]string{"status", "-f", "json", depth}, b.flags(home)...)...)
	for line := range bytes.Lines(stdout) {
		var object struct{ Start, Code string }
		check(t, json.Unmarshal(line, &object))
		f.start = cmp.Or(f.start, object.Start)
		if object.Code != "" && !slices.Contains(f.codes, object.Code) {
			f.codes = append(f.codes, object.Code)
		}
	}
	return f
}

// answers returns the values of "start" that agree with what the broker did.
func answers(c cell, o outcome) []string {
	switch {
	case o.start != "runs":
		return []string{"no"}
	case c.hidesRecordsUnseen():
		return []string{"no"}
	case o != intact:
		return []string{"no", "later"}
	case c.harmsUnseen():
		return []string{"yes", "later"}
	}
	return []string{"yes"}
}

// hidesRecordsUnseen reports whether startup loses intact records that no client of the matrix reads. The last entry of
// the .index is past this cut, so Kafka's UnifiedLog takes 0 for the end of a log that still has four records.
func (c cell) hidesRecordsUnseen() bool {
	return c.stop == "clean" && c.file == "__transaction_state-0/LAST.log" && c.fault == "cut"
}

// harmsUnseen reports whether a fault can do harm that the clients of the matrix don't meet:
// they look up no offset or time, roll no segment, read aborted records
// too, have no transaction open, and need no metadata newer than the snapshot.
func (c cell) harmsUnseen() bool {
	return slices.Contains([]string{".index", ".timeindex", ".txnindex"}, path.Ext(c.file)) ||
		c.file == "__transaction_state-0/LAST.log" || c.file == "__cluster_metadata-0/LAST.log" ||
		c.file == "orders-0" && c.fault == "foreign"
}

// eachCell runs a test for each cell of a broker that this process can make.
func (b broker) eachCell(t *testing.T, test func(t *testing.T, c cell, o outcome)) {
	t.Helper()
	table := b.table(t)
	for _, stop := range stops {
		for _, c := range cells(t, stop, b.unpack(t, stop)+"/data") {
			t.Run(c.String(), func(t *testing.T) {
				o, recorded := table[c]
				if !recorded {
					t.Fatal("the table lacks this cell")
				}
				if !c.possible() {
					t.Skip("only root can give a file to another user")
				}
				test(t, c, o)
			})
		}
	}
}

// prepare returns a new home of the broker, with the fault of a cell.
func (b broker) prepare(t *testing.T, c cell) (home string) {
	t.Helper()
	home = b.unpack(t, c.stop)
	c.apply(t, home+"/data")
	b.configure(t, home, 9092, 9093)
	return home
}

func TestStatusAgreesWithTheBrokers(t *testing.T) {
	for _, b := range brokers {
		t.Run(b.name, func(t *testing.T) {
			b.eachCell(t, func(t *testing.T, c cell, o outcome) {
				home := b.prepare(t, c)
				for _, depth := range []string{"--quick", "--full"} {
					f := b.forecast(t, home, depth)
					if o == intact && f.start != "yes" {
						t.Logf("cautious: %s %s %s: %v", b.name, c, depth, f)
					}
					if !slices.Contains(answers(c, o), f.start) || o.start != "runs" && f.exit == 0 {
						t.Errorf("status %s says %v, but the broker %s", depth, f, o)
					}
				}
			})
		})
	}
}

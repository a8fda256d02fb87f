package survey

import (
	"fmt"
	"strings"
	"testing"
)

func TestStartOrder(t *testing.T) {
	order := func(c *Cluster) string {
		r := c.Report
		return fmt.Sprintf("%v, %d together, %d objections", r.StartOrder, r.StartTogether, len(r.Objections))
	}
	combined := together(kraft(1, 1), uncleanTopic, voters(0, 1, 2), register(0, 0), register(1, 0), register(2, 0))
	const none = "[], 0 together, 0 objections"
	checkExamples(t, order, []example{
		{"no replica lags", "a a", nil, none},
		{"the complete replica starts first", "a ab", nil, "[1], 1 together, 0 objections"},
		{"the voters are unknown", "a ab", after(kraft(1, 1), uncleanTopic), "[1], 1 together, 0 objections"},
		{"a replica in a digest lags", "ab a ab", after(digested("1"), only("0"), from("2")), "[0], 1 together, 1 objections"},
		{"each lags in one partition", "a ab", after(copyDir("0/t-0", "1/u-0"), copyDir("1/t-0", "0/u-0"),
			write("0/"+watermarks, "0\n2\nt 0 1\nu 0 2\n"), write("1/"+watermarks, "0\n2\nt 0 2\nu 0 1\n")), none},
		{"it has an empty disk", "a ab", after(write("new/meta.properties", "version=0\nbroker.id=1\n"), only("0", "1", "new")), none},
		{"another broker has one", "a ab", after(write("new/meta.properties", "version=0\nbroker.id=0\n"), only("0", "1", "new")), "[1], 1 together, 0 objections"},
		{"the controllers need a majority", "a ab ab", after(combined), "[1 2], 2 together, 0 objections"},
		{"that needs a broker that wasn't given", "a ab ab", after(combined, only("0", "1")), none},
	})
}

func TestStartFirstNamesEveryBrokerInOrder(t *testing.T) {
	for _, c := range []struct {
		order    []int32
		together int
		want     string
	}{
		{nodes(2), 1, "broker 2 first"},
		{nodes(2, 1), 1, "broker 2, then broker 1"},
		{nodes(1, 2), 2, "brokers 1 and 2 together, and the others"},
	} {
		if got := StartFirst(c.order, c.together); !strings.Contains(got, c.want) {
			t.Errorf("got %q, want %q in it", got, c.want)
		}
	}
}

func TestWhoseDiskMayBeEmpty(t *testing.T) {
	hasEmpty := func(c *Cluster) string { return fmt.Sprint(c.hasEmptyDisk(0)) }
	checkExamples(t, hasEmpty, []example{
		{"a disk without an id may be anybody's", "a a", after(replaceDisk(1), write("1/meta.properties", "")), "true"},
		{"checkpoints show what it has lost", "a", after(remove("0/t-0")), "false"},
	})
}

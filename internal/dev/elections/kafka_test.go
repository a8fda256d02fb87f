//go:build kafka

package elections

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

var update = flag.Bool("update", false, "record the controller's answers again")

func (s Settings) opts() oracle.ElectionOpts {
	return oracle.ElectionOpts{Replicas: s.Replicas, MinISR: s.MinISR, ELR: s.WithELR, Unclean: s.Unclean}
}

func TestTableIsWhatTheControllerSays(t *testing.T) {
	kafka := oracle.Open(t)
	kafka3 := oracle.Earlier(t, "3.9.1")
	var all strings.Builder
	for _, s := range AllSettings() {
		ask := kafka.Elections
		if s.Kafka3 {
			ask = kafka3.Elections
		}
		table := s.String() + "\n" + strings.Join(ask(s.opts()), "\n") + "\n\n"
		all.WriteString(table)
		if !*update && !strings.Contains(recorded, table) {
			t.Errorf("%s: the controller elects differently", s)
		}
	}
	if *update {
		if err := os.WriteFile("controller.txt", []byte(all.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestMinISRChangesNothingWithoutELR(t *testing.T) {
	kafka := oracle.Open(t)
	one := kafka.Elections(oracle.ElectionOpts{Replicas: 3, MinISR: 1})
	two := kafka.Elections(oracle.ElectionOpts{Replicas: 3, MinISR: 2})
	if !slices.Equal(one, two) {
		t.Error("the tables differ")
	}
}

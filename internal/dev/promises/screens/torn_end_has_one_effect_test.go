package screens

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

func TestEveryCommandGivesATornEndTheSameEffect(t *testing.T) {
	const log = "data/orders-0/00000000000000000004.log"
	for _, withZooKeeper := range []bool{false, true} {
		for _, tornBytes := range []int{1, 7, 30, 70} {
			s := singleBrokerWith(t, 1)
			s.Remove("data/.kafka_cleanshutdown")
			s.Write("data/.lock", "")
			s.Write("data/recovery-point-offset-checkpoint", "0\n0\n")
			s.Write(log, s.Read(log)+s.Read(log)[:tornBytes])
			if withZooKeeper {
				s.OfZooKeeper()
			}
			t.Chdir(s.Root)
			for command, path := range map[string]string{"dump": log, "sanity-check": "data", "status": "data", "repair": "data"} {
				args := []string{path}
				if withZooKeeper && (command == "status" || command == "repair") { // no file shows that it is the only replica
					args = append(args, "--assume-complete", "orders-0")
				}
				screen := runOnScreen(s.Context(), command, args)
				said := strings.ToLower(strings.Join(strings.Fields(screen.all()), " "))
				cut, records, _ := strings.Cut(logcheck.CutAtStartup("end"), ",")
				if !strings.Contains(said, cut) || !strings.Contains(said, records) || strings.Contains(said, "stuck") {
					t.Errorf("%s, with %d bytes of a batch:\n%s", screen.command, tornBytes, screen.all())
				}
			}
		}
	}
}

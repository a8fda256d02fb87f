package setbacks

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

func TestMain(m *testing.M) { fixture.Run(m) }

// input is a way to give the disks of broker 2 to kafsck. All of them include --leaders.
type input string

const (
	byPaths    input = "paths"
	byConfig   input = "--config"
	withDigest input = "paths and the digest of broker 3"
)

// inputs returns the ways that are possible. Only a stopped broker has a digest.
func (s *scene) inputs() []input {
	if exists(filepath.Join(disksOf(s.root, 3)[0], metadataLog)) {
		return []input{byPaths, byConfig, withDigest}
	}
	return []input{byPaths, byConfig}
}

func (s *scene) arguments(in input) []string {
	args := []string{"--leaders", filepath.Join(s.root, leadersFile)}
	switch in {
	case byConfig:
		config := filepath.Join(s.archive, "server.properties")
		settings := "process.roles=broker\nnode.id=2\ncontroller.quorum.voters=1@controller:9093\n" +
			"remote.log.storage.system.enable=true\nlog.retention.ms=-1\nlog.dirs=" + filepath.ToSlash(strings.Join(s.disks(), ","))
		must(s.T, os.WriteFile(config, []byte(settings), 0o644))
		return append(args, "--config", config)
	case withDigest:
		digest := filepath.Join(s.archive, "3.kfd")
		if !exists(digest) {
			s.run(append([]string{"scrub", "--digest", digest}, disksOf(s.root, 3)...)...)
		}
		args = append(args, digest)
	}
	return append(args, s.disks()...)
}

// run returns the output of a command that must do its work, whatever it finds.
func (s *scene) run(args ...string) []byte {
	var stdout, stderr bytes.Buffer
	if exit := cmd.Run(s.ctx, args, cmd.Streams{Out: &stdout, Err: &stderr}); !exits.HasAnswered(exit, stdout.Bytes()) {
		s.Errorf("%v: exit %d: %s", args, exit, &stderr)
	}
	return stdout.Bytes()
}

type answer struct{ Start, Reason string }

func (s *scene) status(in input) (a answer) {
	s.decodeStatus(&a, s.arguments(in)...)
	return a
}

// decodeStatus decodes the last object of kafsck status.
func (s *scene) decodeStatus(into any, args ...string) {
	output := bytes.TrimSpace(s.run(append([]string{"status", "--format", "json"}, args...)...))
	must(s.T, json.Unmarshal(output[bytes.LastIndexByte(output, '\n')+1:], into))
}

func eachScene(t *testing.T, test func(*scene)) {
	for _, stop := range []string{follower, lastInSync} {
		t.Run(stop, func(t *testing.T) {
			t.Parallel()
			test(newScene(t, stop))
		})
	}
}

// An old disk shows in the epoch of its clean-shutdown marker. Remote storage may have more than the only
// replica of a partition on it.
func TestAnOldDiskNeedsAComparison(t *testing.T) {
	eachScene(t, func(s *scene) {
		s.apply(setback{paths: s.matching(brokerDir(2), "d2"), source: firstStop})
		var got struct{ UncomparedPartitions []string }
		s.decodeStatus(&got, s.arguments(byPaths)...)
		if !slices.Contains(got.UncomparedPartitions, "single-0") {
			s.Errorf("only %q need a comparison", got.UncomparedPartitions)
		}

		// The newest remote segment is a copy to compare with.
		uploads := s.matching(remoteStore, "single-0-*", "*.log")
		newest := uploads[len(uploads)-1]
		backup := filepath.Join(s.archive, "backup")
		must(s.T, copyTree(filepath.Join(backup, "single-0", filepath.Base(newest)[:20]+".log"), filepath.Join(s.root, newest)))
		var compared answer
		s.decodeStatus(&compared, append(s.arguments(byPaths), "--topic", "single", "--from", backup)...)
		if !strings.Contains(compared.Reason, "lacks") {
			s.Errorf("with the newest remote segment: %v", compared)
		}
	})
}

// The epochs of the remote offsets can be rebuilt from __remote_log_metadata.
func TestOldLeaderEpochsAreRepaired(t *testing.T) {
	s := newScene(t, lastInSync)
	s.apply(setback{paths: s.matching(brokerDir(2), "*", "pair-0", "leader-epoch-checkpoint"), source: firstStop})
	if s.firstLoss() == "" {
		t.Fatal("the reference loses nothing")
	}
	s.run(append([]string{"repair", "--apply", "--keep-in", filepath.Join(s.archive, "kept")}, s.arguments(byPaths)...)...)
	if a, loss := s.status(byPaths), s.firstLoss(); a.Start != "yes" || loss != "" {
		t.Errorf("%v, and the reference loses %q", a, loss)
	}
}

// Without the uploads, the first local batch shows that the epochs are old.
func TestOldLeaderEpochsWithoutUploads(t *testing.T) {
	s := newScene(t, lastInSync)
	s.apply(setback{paths: s.matching(brokerDir(2), "*", "__remote_log_metadata-*")})
	if a := s.status(byPaths); a.Start != "yes" {
		t.Fatalf("with the current epochs: %v", a)
	}
	s.apply(setback{paths: s.matching(brokerDir(2), "*", "pair-0", "leader-epoch-checkpoint"), source: follower})
	if a := s.status(byPaths); !strings.Contains(a.Reason, "pair-0 lacks the leader epochs") {
		t.Errorf("with old epochs: %v", a)
	}
}

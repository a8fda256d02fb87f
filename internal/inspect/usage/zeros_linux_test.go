package usage

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

const (
	activeIndex = "data/t-0/00000000000000000020.index"
	activeTimes = "data/t-0/00000000000000000020.timeindex"
	mebibyte    = 1 << 20
)

// withRestoredIndexes returns a broker whose active segment has indexes of 1 MiB, in which every byte is stored. The
// entries of the .index take so many bytes.
func withRestoredIndexes(t *testing.T, entryBytes int) *scene {
	s := newScene(t)
	s.topic("t", day, "retention.ms=-1")
	s.write(activeIndex, append(bytes.Repeat([]byte{1}, entryBytes), make([]byte, mebibyte-entryBytes)...))
	s.write(activeTimes, make([]byte, mebibyte))
	info, err := os.Stat(s.at(activeTimes))
	s.must(err)
	if logdir.StatOnDisk(info).Bytes < mebibyte {
		t.Skip("this file system doesn't store zeros")
	}
	return s
}

func TestStoredZerosBeginAfterTheLastBlockWithEntries(t *testing.T) {
	for entryBytes, usedBytes := range map[int]int64{0: 0, 8: 4096, 4096: 4096, 4104: 8192, mebibyte: mebibyte} {
		if got, want := withRestoredIndexes(t, entryBytes).scan().StoredZeros, 2*mebibyte-usedBytes; got != want {
			t.Errorf("%d bytes of entries: got %d, want %d", entryBytes, got, want)
		}
	}
}

func TestOtherZerosDoNotCount(t *testing.T) {
	s := withRestoredIndexes(t, mebibyte)
	s.write(activeTimes, nil)
	s.must(os.Truncate(s.at(activeTimes), mebibyte))
	s.write("data/t-0/00000000000000000020.log", make([]byte, mebibyte))
	if got := s.scan().StoredZeros; got != 0 {
		t.Errorf("a sparse index and a preallocated log: %d", got)
	}

	s = withRestoredIndexes(t, 0)
	locktest.Hold(t, s.at("data"))
	if got := s.scan().StoredZeros; got != 0 {
		t.Errorf("a running broker: %d", got)
	}
}

// stepWith returns the index of the first step whose instruction has a phrase, or −1.
func stepWith(ways WaysOut, phrase string) int {
	return slices.IndexFunc(ways.Steps, func(s advice.Step) bool { return strings.Contains(s.Instruction, phrase) })
}

func (s *scene) waysToFree(need int64) WaysOut {
	r := Result{Report: s.scan(), Need: need}
	var err error
	r.Proposals, r.Freed, err = r.Free(need)
	s.must(err)
	return r.WaysOut()
}

func TestReleasingZerosComesBeforeDeletingRecordsAndWorks(t *testing.T) {
	s := withRestoredIndexes(t, 8)
	if ways := s.waysToFree(1 << 40); stepWith(ways, "zeros") >= 0 {
		t.Errorf("a tiny part of the space has a step: %+v", ways)
	}
	if ways := s.waysToFree(4 * mebibyte); ways.AtMost <= 0 || ways.AtMost >= mebibyte {
		t.Errorf("the steps that delete files free at most %d bytes", ways.AtMost)
	}
	ways := s.waysToFree(mebibyte)
	release := stepWith(ways, "zeros")
	if release < 0 || release > stepWith(ways, "loses records") {
		t.Fatalf("got %+v", ways)
	}

	if exec.CommandContext(t.Context(), "fallocate", "--version").Run() != nil {
		t.Skip("this needs the fallocate of util-linux")
	}
	before, err := os.ReadFile(s.at(activeIndex))
	s.must(err)
	command := regexp.MustCompile(`fallocate .*FILE`).FindString(ways.Steps[release].Instruction)
	for _, index := range []string{activeIndex, activeTimes} {
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", strings.Replace(command, "FILE", `"$0"`, 1), s.at(index)).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	after, err := os.ReadFile(s.at(activeIndex))
	s.must(err)
	if !bytes.Equal(before, after) {
		t.Error("the index has changed")
	}
	if ways := s.waysToFree(mebibyte); stepWith(ways, "zeros") >= 0 {
		t.Errorf("the step remains: %+v", ways)
	}
}

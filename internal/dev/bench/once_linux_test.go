//go:build cost

package main

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// compareWithATenth tests a rule about the counts of each command line for an input and for a tenth of it, first on a
// stopped broker and then on a running one. No time passes in a bubble, so a slow machine tests the lock no more often.
func compareWithATenth(t *testing.T, in input, lines []string, holds func(tenth, whole counts) bool) {
	for _, isRunning := range []bool{false, true} {
		t.Run(fmt.Sprintf("%s, running %t", in.shape, isRunning), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tenth, smallRoot := counter(t, input{in.shape, in.n / 10})
				whole, largeRoot := counter(t, in)
				if isRunning {
					awaitAgeOfFiles(t, largeRoot)
					locktest.Hold(t, smallRoot)
					locktest.Hold(t, largeRoot)
				}
				for _, line := range lines {
					if a, b := tenth(line), whole(line); a.opens == 0 || !holds(a, b) {
						t.Errorf("%s: %+v, and for ten times the input %+v", line, a, b)
					}
				}
			})
		})
	}
}

// awaitAgeOfFiles moves the clock of a bubble, which begins in the year 2000, to an hour after a directory was written.
func awaitAgeOfFiles(t *testing.T, dir string) {
	info, err := os.Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Until(info.ModTime()) + time.Hour)
}

// The opens include those of .lock, and of the directories that are listed.
func TestTenTimesTheCommitsCostAboutTheSameReading(t *testing.T) {
	costsTheSame := func(tenth, whole counts) bool {
		return whole.opens <= tenth.opens*5/4 && whole.reads <= tenth.reads+noise // a longer log has more index entries
	}
	ofGroups := []string{"groups DIR", "status DIR", "status --full -f json DIR", "recovery DIR", "repair DIR"}
	compareWithATenth(t, input{"groups", 200}, ofGroups, costsTheSame)
	compareWithATenth(t, input{"groups-past-end", 200}, ofGroups, costsTheSame)
	compareWithATenth(t, input{"open-transactions", 1000}, []string{"transactions DIR", "status DIR", "repair DIR"}, costsTheSame)
}

func TestTenTimesTheNamedFilesCostTenTimesTheReading(t *testing.T) {
	lines := []string{
		"lookup --offset 5 LOGS", "lookup --timestamp latest LOGS", "transactions LOGS", "sanity-check LOGS", "status LOGS", "dump LOGS",
		"dump --committed LOGS", "dump --tail 1 LOGS", "index LOGS", "index --simulate 4096 LOGS", "rebuild-index LOGS", "salvage LOGS --out-dir OUT",
	}
	isLinear := func(tenth, whole counts) bool {
		return whole.opens <= mostRatio*tenth.opens && whole.reads <= mostRatio*tenth.reads+noise
	}
	compareWithATenth(t, input{"segments", 100}, lines, isLinear)
	compareWithATenth(t, input{"flipped-segments", 100}, []string{"lookup --timestamp 1 LOGS", "transactions LOGS", "sanity-check LOGS", "dump LOGS"}, isLinear)
}

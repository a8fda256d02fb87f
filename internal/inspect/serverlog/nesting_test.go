package serverlog

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

// causedBy returns a line of a trace with the message of a pattern.
func causedBy(p *pattern) string {
	return fmt.Sprintf("Caused by: com.example.OddException: %s %s\n", p.exception, bytes.Join(p.parts, []byte(" ")))
}

// Whatever known messages wrap a cause, it decides. Only a rule that reads the whole entry
// can say more: a pattern of several parts, or inContext.
func TestTheInnermostCauseDecides(t *testing.T) {
	all, random := patterns(), rand.New(rand.NewPCG(1, 2))
	judged := 0
	for i := range all {
		inner := &all[i]
		log := "ERROR It failed\n"
		if !inner.reason.saysWhy() || diagnose(t, log+causedBy(inner)).Reason != inner.reason {
			continue
		}
		for range 1 + random.IntN(3) {
			log += causedBy(&all[random.IntN(len(all))])
		}
		log += causedBy(inner)
		e, line := &entry{text: []byte(log)}, []byte(causedBy(inner))
		if matchLine(everyPattern(), e, line) != inner.reason || inContext(inner.reason, e, line) != inner.reason {
			continue
		}
		judged++
		if got := diagnose(t, log); got.Reason != inner.reason {
			t.Errorf("%sgot %q, want %q", log, got.Title, inner.reason.Title)
		}
	}
	if judged < len(all)/3 {
		t.Errorf("only %d of %d messages were judged", judged, len(all))
	}
}

func TestNoAnswerAsksForTheExceptionThatItWasGiven(t *testing.T) {
	asks := regexp.MustCompile(`whole entry|left out its stack trace|exception (in or )?below|first exception in that`)
	asked := 0
	seen := map[*Reason]bool{}
	for _, p := range patterns() {
		if seen[p.reason] {
			continue
		}
		seen[p.reason] = true
		header := fmt.Sprintf("ERROR %s %s\n", p.exception, bytes.Join(p.parts, []byte(" ")))
		if asks.MatchString(answer(diagnose(t, header))) {
			asked++
		}
		for _, below := range []string{"com.example.OddException: no\n", "java.nio.channels.ClosedChannelException\n"} {
			got := answer(diagnose(t, header+below+"\tat com.example.Odd.run(Odd.java:1)\n"))
			if asks.MatchString(got) {
				t.Errorf("%s%s: %s", header, strings.TrimSpace(below), got)
			}
		}
	}
	if asked == 0 {
		t.Error("no message without its exception asks for it")
	}
}

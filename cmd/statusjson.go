package cmd

import (
	"strings"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/status"
)

type copiesJSON struct {
	Known  bool    `json:"known"`
	Leader *int64  `json:"leader"`
	InSync []int32 `json:"inSync"`
	Others []int32 `json:"others"`
}

func copiesObject(c *evidence.Copies) copiesJSON {
	return copiesJSON{c.Known, known(int64(c.Leader)), orEmpty(c.InSync), orEmpty(c.Others)}
}

// orEmpty returns an empty array instead of null.
func orEmpty[E any](list []E) []E {
	if list == nil {
		return []E{}
	}
	return list
}

type problemJSON struct {
	Type        string     `json:"type"`
	Partition   *string    `json:"partition"`
	Path        string     `json:"path"`
	Code        string     `json:"code"`
	Severity    string     `json:"severity"`
	Records     *int64     `json:"records"`
	Bytes       *int64     `json:"bytes"`
	FirstOffset *int64     `json:"firstOffset"`
	LastOffset  *int64     `json:"lastOffset"`
	Copies      copiesJSON `json:"copies"`
	Action      string     `json:"action"`
	Command     *string    `json:"command"`
}

type statusJSON struct {
	Type       string  `json:"type"`
	Paths      int     `json:"paths"`
	BrokerID   *int64  `json:"brokerId"`
	State      string  `json:"state"`
	Start      string  `json:"start"`
	Reason     *string `json:"reason"`
	Partitions int     `json:"partitions"`
	Problems   int     `json:"problems"`
	Notes      int64   `json:"notes"`
	BytesRead  int64   `json:"bytesRead"`
	BytesTotal int64   `json:"bytesTotal"`
	Exit       int     `json:"exit"`
}

func (s *statusView) json() {
	for _, p := range s.report.Problems {
		o := problemObject(p)
		if s.global.packed {
			o.Command = nil
		}
		s.object(o)
	}
	s.object(s.summary())
}

func problemObject(p *status.Problem) problemJSON {
	return problemJSON{
		Type: "problem", Partition: textOrNull(p.Partition), Path: p.Path, Code: string(p.Code), Severity: p.Severity.String(),
		Records: known(p.Records), Bytes: known(p.Bytes), FirstOffset: known(p.FirstOffset), LastOffset: known(p.LastOffset),
		Copies: copiesObject(&p.Copies), Action: string(p.Action), Command: textOrNull(commandLine(p.Commands)),
	}
}

func (s *statusView) summary() statusJSON {
	r := s.report
	return statusJSON{
		Type: "status", Paths: len(r.Dirs), BrokerID: known(int64(r.BrokerID)), State: string(r.State), Start: string(r.Start), Reason: textOrNull(r.Reason),
		Partitions: r.Partitions, Problems: len(r.Problems), Notes: r.Notes, BytesRead: s.read, BytesTotal: r.LogBytes, Exit: s.code,
	}
}

// textOrNull returns null for "".
func textOrNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// commandLine returns the commands of an advice as one line for a shell; "" for
// none.
func commandLine(commands [][]string) string {
	var lines []string
	for _, words := range commands {
		lines = append(lines, shell.Line(words))
	}
	return strings.Join(lines, " && ")
}

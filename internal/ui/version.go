package ui

import "runtime"

type versionObject struct {
	Type    string `json:"type"`
	Version string `json:"version"`
	Commit  string `json:"commit"`
	Date    string `json:"date"`
	Go      string `json:"go"`
	System  string `json:"system"`
}

// Build shows how this program was built.
func (p *Printer) Build(version, commit, date string) {
	system := runtime.GOOS + "/" + runtime.GOARCH
	if p.JSON() {
		p.Object(versionObject{"version", version, commit, date, runtime.Version(), system})
		return
	}
	p.Line("kafsck %s\ncommit %s\ndate   %s\ngo     %s %s", version, commit, date, runtime.Version(), system)
}

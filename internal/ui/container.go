package ui

import "github.com/kafsck/kafsck/internal/advice"

// This file warns of results that would be deleted together with the container in which kafsck runs.

// mountToAdd are the arguments of docker run that give kafsck a working directory on the host.
const mountToAdd = `-v "$PWD/kafsck-work:/work" -w /work`

// WarnIfDiscarded warns if what a flag writes to a path won't outlive the container. Unlike a note, the warning is also
// printed with --quiet, because the path may get the only copy of some records.
func (p *Printer) WarnIfDiscarded(flag, path string) {
	if p.Container.Discards(path) {
		p.Stderr("kafsck: warning: --" + flag + " " + path + " is not on a mount that lasts, so it will be deleted with this container. " +
			"To keep it, add " + mountToAdd + " to docker run, and use a path in /work")
	}
}

// mountAdvice returns the sentence to append to the explanation of a placeholder, if that is a directory for results
// and the working directory can't keep it. Otherwise it returns "".
func (p *Printer) mountAdvice(placeholder advice.Explained) string {
	if !placeholder.HoldsOnlyCopy() || !p.Container.NeedsMountFor(".") {
		return ""
	}
	return " " + placeholder.Name + " must be on a mount, or it will be deleted with this container: add " + mountToAdd + " to docker run."
}

package ui

import "github.com/kafsck/kafsck/internal/finding/advice"

// This file warns of results that would be deleted together with the container in which kafsck runs.

// containerWords are the parts of these warnings that differ between Docker and Kubernetes.
type containerWords struct {
	unit    string // what is deleted
	prevent string // how to write to a place that lasts
	save    string // how to save what was written elsewhere
}

func (p *Printer) containerWords() containerWords {
	if p.Container.InPod {
		return containerWords{
			unit:    "pod",
			prevent: "use a path on a persistent volume, outside of the log dir",
			save:    "Copy them out with kubectl before you delete the pod.",
		}
	}
	return containerWords{
		unit:    "container",
		prevent: `add -v "$PWD/kafsck-work:/work" -w /work to docker run, and use a path in /work`,
		save:    "Unless you ran it without --rm and copy them out with docker cp, they are lost.",
	}
}

// DiscardedFiles says that some files are in a directory that won't outlive the container, and how to save them.
func (p *Printer) DiscardedFiles(files, dir string) {
	words := p.containerWords()
	p.Fit("%s are in the directory %s, which will be deleted with this %s. %s", files, InQuotes(dir), words.unit, words.save)
}

// WarnIfDiscarded warns if what a flag writes to a path won't outlive the container. Unlike a note, the warning is also
// printed with --quiet, because the path may get the only copy of some records.
func (p *Printer) WarnIfDiscarded(flag, path string) {
	if p.Container.Discards(path) {
		words := p.containerWords()
		p.Stderr("kafsck: warning: --" + flag + " " + path + " is not on a mount that lasts, so it will be deleted with this " +
			words.unit + ". To keep it, " + words.prevent)
	}
}

// mountAdvice returns the sentence to append to the explanation of a placeholder, if that is a directory for results
// and the working directory can't keep it. Otherwise it returns "".
func (p *Printer) mountAdvice(placeholder advice.Explained) string {
	if !placeholder.HoldsOnlyCopy() || !p.Container.NeedsMountFor(".") {
		return ""
	}
	words := p.containerWords()
	return " " + placeholder.Name + " must be on a mount that lasts, or it will be deleted with this " + words.unit + ": " + words.prevent + "."
}

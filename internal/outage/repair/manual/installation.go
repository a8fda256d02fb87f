package manual

import (
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// finishInstallation recommends the last command of advice.ReplaceDir, for the copy at path.
func finishInstallation(d *decision.Decision, path string) {
	name, _ := logdir.ParsePartitionDir(filepath.Base(path))
	step := advice.RenameDir(path, filepath.Join(logdir.Parent(path), name.String()))
	step.Instruction = "if the installation's cp was interrupted, repeat it first. Then give the copy its final name"
	d.Choices = nil
	d.Advice = ""
	d.Recommend(advice.ToRestore, step)
	d.ShortAdvice = "finish the installation"
}

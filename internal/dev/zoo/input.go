package zoo

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
)

// Input is an exhibit or a damaged partition, for the tests of the commands.
type Input struct {
	Name string
	// Write creates the files below a new directory, and returns the PATHs.
	Write func(*testing.T) []string
	// Portable means that the only PATH is a partition outside of a log dir, with ordinary
	// files. It can be copied, packed and renamed.
	Portable bool
	// Policy is the cleanup policy with which the input causes its findings.
	Policy evidence.Policy
	// WriteIntact writes the partition without the damage, and returns its path. It is nil for an exhibit.
	WriteIntact func(*testing.T) string
}

// Inputs returns the exhibits, and a partition for each row of the damage tables.
func Inputs() (inputs []Input) {
	add := func(name string, x Exhibit, onePartition bool) {
		inputs = append(inputs, Input{
			Name:     name,
			Write:    func(t *testing.T) []string { return x.Paths(x.Write(t)) },
			Portable: onePartition && len(x.Links)+len(x.Sparse)+len(x.Sizes) == 0,
			Policy:   x.Policy,
		})
	}
	for _, x := range AllExhibits() {
		add(string(x.Code)+"/"+x.Name, x, len(x.Targets) == 0)
	}
	for _, table := range DamageTables(0) {
		dir := table.Partition.Dir()
		for _, d := range table.Damages {
			segment, name := Hits(table.Partition, d)
			files := Built(table.Partition, func(files Tree) {
				files[dir+"/"+name], _ = d.Apply(files[dir+"/"+name], &segment.Layout)
			})
			add(fmt.Sprintf("%s/%s", d.File, d.Name), Exhibit{Tree: files, Targets: []string{dir}}, true)
			inputs[len(inputs)-1].WriteIntact = func(t *testing.T) string {
				intact := Exhibit{Tree: Built(table.Partition, nil), Targets: []string{dir}}
				return intact.Paths(intact.Write(t))[0]
			}
		}
	}
	return inputs
}

package sanity

import (
	"fmt"
	"testing"
)

// ZooInput is an input of the zoo, for the tests that import the commands.
type ZooInput struct {
	Name string
	// Write creates the files below a new directory, and returns the PATHs.
	Write func(*testing.T) []string
	// Portable means that the only PATH is a partition outside of a log dir, with ordinary
	// files. It can be copied, packed and renamed.
	Portable bool
	// Options are those with which the input causes its findings.
	Options Options
	// WriteIntact writes the partition without the damage, and returns its path. It is nil for an exhibit.
	WriteIntact func(*testing.T) string
}

// ZooInputs returns the exhibits, and a partition for each row of the damage tables.
func ZooInputs() (inputs []ZooInput) {
	add := func(name string, x exhibit, onePartition bool) {
		inputs = append(inputs, ZooInput{
			Name:     name,
			Write:    func(t *testing.T) []string { return x.paths(x.write(t)) },
			Portable: onePartition && len(x.links)+len(x.sparse)+len(x.sizes) == 0,
			Options:  x.options,
		})
	}
	for _, x := range allExhibits() {
		add(string(x.code)+"/"+x.name, x, len(x.targets) == 0)
	}
	for _, table := range damageTables(0) {
		dir := table.p.Dir()
		for _, d := range table.damages {
			segment, name := hits(table.p, d)
			files := built(table.p, func(files tree) {
				files[dir+"/"+name], _ = d.Apply(files[dir+"/"+name], &segment.Layout)
			})
			add(fmt.Sprintf("%s/%s", d.File, d.Name), exhibit{tree: files, targets: []string{dir}}, true)
			inputs[len(inputs)-1].WriteIntact = func(t *testing.T) string {
				intact := exhibit{tree: built(table.p, nil), targets: []string{dir}}
				return intact.paths(intact.write(t))[0]
			}
		}
	}
	return inputs
}

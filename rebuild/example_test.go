package rebuild_test

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/rebuild"
)

// A dry run finds the corrupt index of a log dir. With InPlace it would be
// replaced, and no other file.
func ExamplePaths() {
	for plan, err := range rebuild.Paths(context.Background(), []string{"../testdata/example"}, rebuild.Options{OnlyDamaged: true}) {
		if err != nil {
			fmt.Println(err)
			continue
		}
		for _, file := range plan.Files {
			if file.Damaged {
				partition := filepath.Base(filepath.Dir(file.File))
				fmt.Printf("%s: %s index, interval %d of the %s\n", partition, file.Kind, plan.Settings.Interval, plan.Settings.IntervalSource)
			}
		}
	}
	// Output: orders-0: offset index, interval 1024 of the topic
}

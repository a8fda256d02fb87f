package rebuild_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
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
		if plan.Err != nil {
			fmt.Println(plan.Log, "was refused:", plan.Err)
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

// A segment whose log is damaged is refused. The reason is in its plan, and the
// error beside the plan is nil.
func ExamplePaths_refusal() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	segment := filepath.Join(dir, "00000000000000000000.log")
	if err := os.WriteFile(segment, []byte("these bytes are no record batch"), 0o644); err != nil {
		log.Fatal(err)
	}

	for plan, err := range rebuild.Paths(context.Background(), []string{segment}, rebuild.Options{}) {
		switch {
		case err != nil:
			fmt.Println("failed:", err)
		case errors.Is(plan.Err, rebuild.ErrDamaged):
			fmt.Println("refused: the log is damaged at position", plan.Damage.Position)
		case plan.Err != nil:
			fmt.Println("refused:", plan.Err)
		}
	}
	// Output: refused: the log is damaged at position 0
}

// Command other shows that the public packages sanity and rebuild can be used from another Go module. A test in
// rebuild/module_test.go builds it. It checks the given paths, rebuilds their damaged indexes in place as a
// broker's recovery would, and checks them again.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/sanity"
)

func main() {
	ctx, paths := context.Background(), os.Args[1:]
	check := func() {
		damaged := false
		_, err := sanity.CheckPaths(ctx, paths, sanity.Options{}, func(f *sanity.Finding) error {
			damaged = damaged || f.Severity == sanity.Error
			return nil
		})
		fmt.Println("damaged:", damaged, err)
	}
	check()
	for plan, err := range rebuild.Paths(ctx, paths, rebuild.Options{InPlace: true, OnlyDamaged: true, Rule: rebuild.Recover}) {
		if err != nil || plan.Err != nil {
			fmt.Println(err, plan)
		}
	}
	check()
}

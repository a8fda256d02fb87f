// Command other checks and rebuilds a partition from outside the module.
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

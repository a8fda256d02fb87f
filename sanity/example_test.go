package sanity_test

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/sanity"
)

func ExampleCheckPaths() {
	paths := []string{"../testdata/segments/kafka-4.4.0/closed/many-0"}
	summary, err := sanity.CheckPaths(context.Background(), paths, sanity.Options{Workers: 4}, func(f *sanity.Finding) error {
		if f.Severity == sanity.Error {
			fmt.Println(f.File, f.Code, f.Message)
		}
		return nil
	})
	if err != nil {
		fmt.Println(err)
	}
	fmt.Println(summary.Records, "records,", summary.Errors, "errors")
	// Output: 2250 records, 0 errors
}

// A Go test keeps captured segments healthy. In a real test, t is the *testing.T.
func ExampleSummary_Healthy() {
	var t exampleT
	fixtures, _ := filepath.Glob("../testdata/segments/kafka-4.4.0/closed/eight-*")
	forgotten, _ := filepath.Glob("../testdata/no-such-folder/*")

	for _, paths := range [][]string{fixtures, forgotten} {
		summary, err := sanity.CheckPaths(context.Background(), paths, sanity.Options{}, func(f *sanity.Finding) error {
			if f.Severity != sanity.Info {
				t.Logf("%s: %s: %s", f.File, f.Code, f.Message)
			}
			return nil
		})
		if err != nil {
			t.Errorf("%v", err)
		}
		for _, files := range summary.LeftOut() {
			t.Logf("%v, such as %s", files, files.First)
		}
		if summary.Healthy() {
			t.Logf("%d records are healthy", summary.Records)
		} else {
			t.Errorf("not healthy: %d files checked, %d errors", summary.Files, summary.Errors)
		}
	}
	// Output:
	// 8 records are healthy
	// FAIL: not healthy: 0 files checked, 0 errors
}

// exampleT stands in for *testing.T, which an example doesn't have.
type exampleT struct{}

func (exampleT) Logf(format string, args ...any)   { fmt.Printf(format+"\n", args...) }
func (exampleT) Errorf(format string, args ...any) { fmt.Printf("FAIL: "+format+"\n", args...) }

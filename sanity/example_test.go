package sanity_test

import (
	"context"
	"fmt"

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

//go:build !unix

package readonly

import "os"

func openFile(path string) (*os.File, error) { return os.Open(path) }

//go:build !unix

package logdir

import "io/fs"

func accessOf(fs.FileInfo) Access { return Access{} }

// This file keeps the fixtures out of the module that "go install" downloads.
module github.com/kafsck/kafsck/internal/dev/promises/paths/testdata

go 1.27.0

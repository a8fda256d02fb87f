package loose

import (
	"bytes"
	"crypto/sha256"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// hasTwinOf reports whether a file from elsewhere has the same name and bytes as one in a directory of the log. A file in one
// of those directories has no twin, because two equal ones would otherwise both be allowed to go.
func (l *Log) hasTwinOf(e logdir.Entry) bool {
	hasFile := func(dir *logdir.Partition) bool { return logdir.Same(dir.Path, logdir.Parent(e.Path)) }
	if slices.ContainsFunc(l.Copies, hasFile) {
		return false
	}
	isTwin := func(own logdir.Entry) bool { return own.Name == e.Name && own.Size == e.Size && haveSameBytes(own, e) }
	return slices.ContainsFunc(l.Copies, func(dir *logdir.Partition) bool { return slices.ContainsFunc(dir.OtherFiles, isTwin) })
}

func haveSameBytes(a, b logdir.Entry) bool {
	x, errX := hashOf(a)
	y, errY := hashOf(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

func hashOf(e logdir.Entry) ([]byte, error) {
	file, size, err := e.Open()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, io.NewSectionReader(file, 0, size))
	return hash.Sum(nil), err
}

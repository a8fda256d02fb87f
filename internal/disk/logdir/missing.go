package logdir

import (
	"os"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/base/text/similar"
)

// missingError is about a path that doesn't exist. Its text suggests similar paths.
// Directories are only read for that when the text is needed.
type missingError struct {
	path string
	err  error
}

func (e *missingError) Error() string {
	return e.path + ": " + e.err.Error() + similar.Question(e.near(), "")
}

func (e *missingError) Unwrap() error { return e.err }

// near returns existing paths that differ from e.path only in its first missing element. For example, for
// /data/kafak/orders-0 it may return /data/kafka/orders-0.
func (e *missingError) near() (found []string) {
	wrong, rest := filepath.Clean(e.path), ""
	for {
		if _, err := os.Stat(Parent(wrong)); err == nil {
			break
		}
		if Parent(wrong) == wrong {
			return nil
		}
		wrong, rest = Parent(wrong), filepath.Join(filepath.Base(wrong), rest)
	}
	entries, _ := os.ReadDir(Parent(wrong)) // use the entries that could be read
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	for _, name := range similar.To(filepath.Base(wrong), names) {
		path := filepath.Join(filepath.Dir(wrong), name, rest)
		if _, err := os.Stat(path); err == nil {
			found = append(found, path)
		}
	}
	return found
}

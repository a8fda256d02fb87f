//go:build !linux

package place

import (
	"errors"
	"os"
)

// Only on Linux does kafsck create a file without a name (O_TMPFILE), set extended attributes, or remove inherited
// ACLs. These stubs make the callers do without.

func (dirHandle) createUnnamed(string, Access) (*os.File, error) { return nil, errors.ErrUnsupported }

func setAttribute(*os.File, string, []byte) error { return errors.ErrUnsupported }

func dropInheritedACLs(*os.File) {}

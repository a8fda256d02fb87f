//go:build !linux

package xattr

import "errors"

// Read returns no attributes, because kafsck reads the extended attributes of files only on Linux.
func Read(string) (Set, error) { return Set{}, nil }

func get(_, _ string) ([]byte, error) { return nil, errors.ErrUnsupported }

//go:build !linux

package xattr

import "errors"

// Read returns no attributes.
func Read(string) (Set, error) { return Set{}, nil }

func get(_, _ string) ([]byte, error) { return nil, errors.ErrUnsupported }

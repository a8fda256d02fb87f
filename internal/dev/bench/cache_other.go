//go:build !linux

package main

import "errors"

func emptyCache(string, int64) (stopLimiting func() error, err error) {
	return nil, errors.New("a cold cache can only be measured on Linux")
}

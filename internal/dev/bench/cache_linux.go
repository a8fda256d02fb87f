package main

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// emptyCache drops the files below root from the page cache. With a limit above 0, it then keeps the cached bytes of the
// logs below that, as a container's memory limit would, but without the privileges to set one.
func emptyCache(root string, limit int64) (stopLimiting func() error, err error) {
	var logs []cachedLog
	err = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		if filepath.Ext(path) == ".log" {
			logs = append(logs, cachedLog{path: path})
		}
		return withFile(path, evict)
	})
	if err != nil || limit == 0 {
		return func() error { return nil }, err
	}
	stop := make(chan struct{})
	result := make(chan error, 1)
	go func() { result <- limitCache(logs, limit, stop) }()
	return func() error {
		close(stop)
		return <-result
	}, nil
}

type cachedLog struct {
	path     string
	bytes    int64 // in the page cache
	lastGrew int   // the round in which more of it was last loaded
}

// limitCache keeps evicting the logs that were loaded longest ago.
func limitCache(logs []cachedLog, limit int64, stop <-chan struct{}) error {
	for round := 1; ; round++ {
		select {
		case <-stop:
			return nil
		case <-time.After(5 * time.Millisecond):
		}
		var total int64
		for i := range logs {
			if err := logs[i].update(round); err != nil {
				return err
			}
			total += logs[i].bytes
		}
		slices.SortFunc(logs, func(a, b cachedLog) int { return cmp.Compare(a.lastGrew, b.lastGrew) })
		for i := 0; total > limit; i++ {
			if err := withFile(logs[i].path, evict); err != nil {
				return err
			}
			total -= logs[i].bytes
			logs[i].bytes = 0
		}
	}
}

func (l *cachedLog) update(round int) error {
	var stat unix.Cachestat_t
	err := withFile(l.path, func(f *os.File) error { return unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{}, &stat, 0) })
	bytes := int64(stat.Cache) * int64(os.Getpagesize())
	if bytes > l.bytes {
		l.lastGrew = round
	}
	l.bytes = bytes
	return err
}

func evict(f *os.File) error {
	return errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED))
}

func withFile(path string, use func(*os.File) error) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(use(f), f.Close())
}

// Package placetest helps tests to check package place, and code that uses it, with
// failures and crashes.
package placetest

import (
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"syscall"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// ErrInjected is the injected error: a full disk.
var ErrInjected = fmt.Errorf("injected: %w", syscall.ENOSPC)

// Faults wraps the directories of package place. It counts all operations, and can
// make one fail. It skips syncs, which cost time and prove nothing here.
type Faults struct {
	At   int  // the number of the operation that fails, from 1 on; 0 means none
	Gone bool // whether all later operations fail too, as if the process were dead
	// NoLinks simulates file systems without hard links.
	NoLinks bool
	// Before, if not nil, is called before each operation.
	Before func(operation, name string)

	mutex      sync.Mutex
	operations int
	failed     string
}

// Operations returns the number of operations so far.
func (f *Faults) Operations() int {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return f.operations
}

// Failed returns the name of the last operation that was made to fail, such as "link", or "".
func (f *Faults) Failed() string {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return f.failed
}

// System returns the wrapper for place.Options.
func (f *Faults) System(s place.System) place.System { return system{s, f} }

// do performs one operation.
func (f *Faults) do(operation, name string, work func() error) error {
	if f.Before != nil {
		f.Before(operation, name)
	}
	f.mutex.Lock()
	f.operations++
	fails := f.operations == f.At || f.Gone && f.At > 0 && f.operations > f.At
	if fails {
		f.failed = operation
	}
	f.mutex.Unlock()
	if fails {
		return ErrInjected
	}
	return work()
}

type system struct {
	place.System
	f *Faults
}

func (s system) Create(name string, access place.Access) (place.Handle, error) {
	return s.handle("create", name, func(name string) (place.Handle, error) { return s.System.Create(name, access) })
}

func (s system) Open(name string) (place.Handle, error) {
	return s.handle("open", name, s.System.Open)
}

func (s system) Append(name string, mode fs.FileMode) (place.Handle, error) {
	return s.handle("append", name, func(name string) (place.Handle, error) { return s.System.Append(name, mode) })
}

func (s system) handle(operation, name string, open func(string) (place.Handle, error)) (h place.Handle, err error) {
	err = s.f.do(operation, name, func() (err error) {
		h, err = open(name)
		return err
	})
	return handle{h, s.f, name}, err
}

func (s system) Mkdir(name string) error {
	return s.f.do("mkdir", name, func() error { return s.System.Mkdir(name) })
}

func (s system) Enter(name string) (inner place.System, err error) {
	err = s.f.do("enter", name, func() (err error) {
		inner, err = s.System.Enter(name)
		return err
	})
	return system{inner, s.f}, err
}

func (s system) Link(from, to string) error {
	return s.f.do("link", to, func() error {
		if s.f.NoLinks {
			return syscall.EPERM
		}
		return s.System.Link(from, to)
	})
}

func (s system) Rename(from, to string) error {
	return s.f.do("rename", to, func() error { return s.System.Rename(from, to) })
}

func (s system) Remove(name string) error {
	return s.f.do("remove", name, func() error { return s.System.Remove(name) })
}

func (s system) Lstat(name string) (info fs.FileInfo, err error) {
	err = s.f.do("lstat", name, func() (err error) {
		info, err = s.System.Lstat(name)
		return err
	})
	return info, err
}

func (s system) Names() (names []string, err error) {
	err = s.f.do("names", "", func() (err error) {
		names, err = s.System.Names()
		return err
	})
	return names, err
}

func (s system) Stat() (info fs.FileInfo, err error) {
	err = s.f.do("stat", "", func() (err error) {
		info, err = s.System.Stat()
		return err
	})
	return info, err
}

func (s system) SetAccess(a place.Access) error {
	return s.f.do("access", "", func() error { return s.System.SetAccess(a) })
}

func (s system) Sync() error { return s.f.do("sync", "", func() error { return nil }) }

type handle struct {
	place.Handle
	f    *Faults
	name string
}

func (h handle) Write(p []byte) (n int, err error) {
	err = h.f.do("write", h.name, func() (err error) {
		n, err = h.Handle.Write(p)
		return err
	})
	if err != nil && n == 0 {
		n, _ = h.Handle.Write(p[:len(p)/2]) // a full disk accepts only a part
	}
	return n, err
}

func (h handle) ReadAt(p []byte, position int64) (n int, err error) {
	err = h.f.do("read", h.name, func() (err error) {
		n, err = h.Handle.ReadAt(p, position)
		return err
	})
	return n, err
}

func (h handle) Sync() error { return h.f.do("sync", h.name, func() error { return nil }) }

func (h handle) Close() error {
	err := h.Handle.Close()
	return errors.Join(h.f.do("close", h.name, func() error { return nil }), err)
}

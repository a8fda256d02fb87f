package place_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"iter"
	"maps"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// memory is a file system in memory that tracks what is durable: contents after a
// sync of the file, names after a sync of their directory. It can fail or crash at
// its k-th operation.
type memory struct {
	root    *inode
	pending []change // changes of names since the last sync of their directory
	clock   time.Time

	mutex   sync.Mutex
	ops     int
	failAt  int  // −1 means never
	sticky  bool // all later operations fail too
	crash   bool // like sticky, and no later operation has any effect
	noLinks bool

	linkFailed bool // whether the injected fault has hit a hard link
}

type inode struct {
	data, synced   []byte
	mode           fs.FileMode
	time           time.Time
	names, durable map[string]*inode // nil for a file
}

// change is an operation on the names of a directory, which may or may not survive
// a crash.
type change struct {
	dir *inode
	do  func(names map[string]*inode)
}

var errInjected = errors.New("injected fault")

func newMemory(files map[string]string) *memory {
	m := &memory{failAt: -1, clock: time.Unix(1e9, 0)}
	m.root = &inode{names: map[string]*inode{}}
	for name, content := range files {
		m.root.names[name] = &inode{data: []byte(content), synced: []byte(content), mode: 0o640, time: m.clock}
	}
	m.root.durable = maps.Clone(m.root.names)
	return m
}

// op counts an operation, and returns an error if it must fail.
func (m *memory) op() error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.ops++
	if m.ops-1 == m.failAt || (m.sticky || m.crash) && m.failAt >= 0 && m.ops > m.failAt {
		return errInjected
	}
	return nil
}

// now returns the files as the process sees them, by path.
func (m *memory) now() map[string]string {
	return m.flat(m.root, "", func(d *inode) map[string]*inode { return d.names }, func(f *inode) []byte { return f.data })
}

// afterCrash yields the possible states of the files after a crash: the durable
// names with each subset of the later changes, in order, and the synced contents.
func (m *memory) afterCrash() iter.Seq[map[string]string] {
	return func(yield func(map[string]string) bool) {
		for subset := range 1 << len(m.pending) {
			names := map[*inode]map[string]*inode{}
			of := func(d *inode) map[string]*inode {
				if names[d] == nil {
					names[d] = maps.Clone(d.durable)
				}
				return names[d]
			}
			for i, c := range m.pending {
				if subset>>i&1 == 1 {
					c.do(of(c.dir))
				}
			}
			if !yield(m.flat(m.root, "", of, func(f *inode) []byte { return f.synced })) {
				return
			}
		}
	}
}

func (m *memory) flat(dir *inode, at string, names func(*inode) map[string]*inode, content func(*inode) []byte) map[string]string {
	all := map[string]string{}
	for name, node := range names(dir) {
		if node.names == nil {
			all[path.Join(at, name)] = string(content(node))
		} else {
			all[path.Join(at, name)+"/"] = ""
			maps.Copy(all, m.flat(node, path.Join(at, name), names, content))
		}
	}
	return all
}

// memoryDir is an open directory in memory.
type memoryDir struct {
	m    *memory
	node *inode
}

func (m *memory) System(place.System) place.System { return memoryDir{m, m.root} }

func (d memoryDir) change(do func(names map[string]*inode)) {
	do(d.node.names)
	d.m.pending = append(d.m.pending, change{d.node, do})
}

func (d memoryDir) find(name string) (*inode, error) {
	if err := d.m.op(); err != nil {
		return nil, err
	}
	if node := d.node.names[name]; node != nil {
		return node, nil
	}
	return nil, &fs.PathError{Op: "find", Path: name, Err: fs.ErrNotExist}
}

// put gives a node a name that must be free.
func (d memoryDir) put(name string, node *inode) error {
	if err := d.m.op(); err != nil {
		return err
	}
	if d.node.names[name] != nil {
		return fs.ErrExist
	}
	d.change(func(names map[string]*inode) { names[name] = node })
	return nil
}

func (d memoryDir) Create(name string, _ place.Access) (place.Handle, error) {
	node := &inode{mode: 0o600, time: d.m.clock}
	return &memoryFile{m: d.m, node: node}, d.put(name, node)
}

func (d memoryDir) Open(name string) (place.Handle, error) {
	node, err := d.find(name)
	return &memoryFile{m: d.m, node: node, reading: true}, err
}

func (d memoryDir) Append(string, fs.FileMode) (place.Handle, error) {
	return nil, errors.ErrUnsupported
}

func (d memoryDir) Mkdir(name string) error {
	return d.put(name, &inode{names: map[string]*inode{}, durable: map[string]*inode{}})
}

func (d memoryDir) Enter(name string) (place.System, error) {
	node, err := d.find(name)
	return memoryDir{d.m, node}, err
}

func (d memoryDir) Link(from, to string) (err error) {
	defer func() { d.m.linkFailed = d.m.linkFailed || errors.Is(err, errInjected) }()
	node, err := d.find(from)
	switch {
	case err != nil:
		return err
	case d.m.noLinks:
		return errors.ErrUnsupported
	}
	return d.put(to, node)
}

func (d memoryDir) Rename(from, to string) error {
	node, err := d.find(from)
	if err != nil {
		return err
	}
	d.change(func(names map[string]*inode) {
		delete(names, from)
		names[to] = node
	})
	return nil
}

func (d memoryDir) Remove(name string) error {
	node, err := d.find(name)
	switch {
	case err != nil:
		return err
	case len(node.names) > 0:
		return errors.New("not empty")
	}
	d.change(func(names map[string]*inode) { delete(names, name) })
	return nil
}

func (d memoryDir) Lstat(name string) (fs.FileInfo, error) {
	node, err := d.find(name)
	if err != nil {
		return nil, err
	}
	return infoOf(node), nil
}

func (d memoryDir) Readlink(string) (string, error) { return "", errors.ErrUnsupported }

func (d memoryDir) SameFile(a, b fs.FileInfo) bool {
	return a.(memoryInfo).node == b.(memoryInfo).node
}

func (d memoryDir) Names() ([]string, error) {
	return slices.Sorted(maps.Keys(d.node.names)), d.m.op()
}

func (d memoryDir) Stat() (fs.FileInfo, error)           { return infoOf(d.node), d.m.op() }
func (d memoryDir) SetAccess(a place.Access) error       { return d.m.op() }
func (d memoryDir) Attributes(string) (xattr.Set, error) { return nil, d.m.op() }
func (d memoryDir) Flush()                               {}
func (d memoryDir) Close() error                         { return nil }

func (d memoryDir) Sync() error {
	if err := d.m.op(); err != nil {
		return err
	}
	d.node.durable = maps.Clone(d.node.names)
	d.m.pending = slices.DeleteFunc(d.m.pending, func(c change) bool { return c.dir == d.node })
	return nil
}

type memoryFile struct {
	m    *memory
	node *inode
	// whether it was opened for reading: closing it can't lose data, so it isn't
	// counted
	reading bool
}

func (f *memoryFile) Write(p []byte) (int, error) {
	if err := f.m.op(); err != nil {
		if !f.m.crash {
			f.node.data = append(f.node.data, p[:len(p)/2]...) // a full disk accepts only a part
		}
		return len(p) / 2, err
	}
	f.node.data = append(f.node.data, p...)
	return len(p), nil
}

func (f *memoryFile) ReadAt(p []byte, at int64) (int, error) {
	if err := f.m.op(); err != nil {
		return 0, err
	}
	n := copy(p, f.node.data[min(at, int64(len(f.node.data))):])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memoryFile) Flush(int64, int64) {}

func (f *memoryFile) Sync() error {
	if err := f.m.op(); err != nil {
		return err
	}
	f.node.synced = bytes.Clone(f.node.data)
	return nil
}

func (f *memoryFile) Close() error {
	if f.reading {
		return nil
	}
	return f.m.op()
}

func (f *memoryFile) Stat() (fs.FileInfo, error) { return infoOf(f.node), f.m.op() }

// memoryInfo describes a file at the time of the call.
type memoryInfo struct {
	node *inode
	size int64
	mode fs.FileMode
	time time.Time
}

func infoOf(node *inode) memoryInfo {
	mode := node.mode
	if node.names != nil {
		mode |= fs.ModeDir
	}
	return memoryInfo{node, int64(len(node.data)), mode, node.time}
}

func (i memoryInfo) Name() string       { return "" }
func (i memoryInfo) Size() int64        { return i.size }
func (i memoryInfo) Mode() fs.FileMode  { return i.mode }
func (i memoryInfo) ModTime() time.Time { return i.time }
func (i memoryInfo) IsDir() bool        { return i.mode.IsDir() }
func (i memoryInfo) Sys() any           { return nil }

//go:build unix

package logdir

import (
	"io/fs"
	"syscall"
)

func accessOf(info fs.FileInfo) Access {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Access{}
	}
	return Access{UID: s.Uid, GID: s.Gid, Mode: info.Mode(), Known: true}
}

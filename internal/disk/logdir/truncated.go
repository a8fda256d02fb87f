package logdir

// ShownSize returns the size that readers see of a file, which FSOptions.Truncated may lower.
func (fsys *FS) ShownSize(path string, size int64) int64 {
	if fsys == nil {
		return size
	}
	if limit, ok := fsys.options.Truncated[path]; ok {
		return min(size, limit)
	}
	return size
}

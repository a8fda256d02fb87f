package chaos

// IsShort reports whether startup leaves the replica without a committed record that it had. Gaps
// in a compacted part don't count, because nothing in one copy distinguishes them from compaction.
func (r *Replica) IsShort() bool {
	p := r.partition
	l := p.Load(r.Path)
	for offset := max(p.LogStart, r.cleanedTo); offset < min(r.end, r.divergence, p.committed); offset++ {
		_, has := l.has[offset]
		if !has && !p.records[offset].marker && !p.records[offset].aborted {
			return true
		}
	}
	return false
}

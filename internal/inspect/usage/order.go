package usage

import (
	"cmp"
	"time"

	sorting "github.com/kafsck/kafsck/internal/base/order"
)

// order determines what to delete first: what is least wanted.
type order struct {
	// kept puts a topic that is meant to keep its records after all others, whoever has read them.
	kept bool
	rank int
	// expiry is when retention would delete the records anyway.
	expiry int64
}

func (o order) compare(other order) int {
	return cmp.Or(sorting.TrueFirst(!o.kept, !other.kept), cmp.Compare(o.rank, other.rank), cmp.Compare(o.expiry, other.expiry))
}

// The ranks, from the safest deletion to the most harmful one.
const (
	rankUnused  = iota // files that the broker no longer uses
	rankDue            // segments that have expired
	rankAssumed        // segments that have only expired if the broker's retention was just lowered
	rankRead           // segments that the broker would keep, and that every group has read
	rankNoGroup        // segments of topics without a known group, which consumers may read without committing offsets
	rankUnread         // those that a group hasn't read
)

// foreverMs is the retention from which on a topic counts as unlimited. Some products set a huge value instead of −1.
const foreverMs = int64(10 * 365 * 24 * time.Hour / time.Millisecond)

// lifetimeMs returns the most likely retention time, up to foreverMs. It only decides the order, so it may be unconfirmed.
func (p *policy) lifetimeMs() int64 {
	if p.config.RetentionMs.Value < 0 {
		return foreverMs
	}
	return min(p.config.RetentionMs.Value, foreverMs)
}

// isUnlimited reports whether neither time nor size limits the topic.
func (p *policy) isUnlimited() bool {
	hasLimit := p.lifetimeMs() < foreverMs || p.config.RetentionBytes.Value >= 0
	return !hasLimit || !p.config.Cleanup.Value.Delete
}

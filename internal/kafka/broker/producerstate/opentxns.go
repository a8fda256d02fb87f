package producerstate

import "container/heap"

// openTxns holds the transactions without a marker, by first offset. As in
// Kafka's map, a second one with the same first offset replaces the first. A
// producer has one at a time. If a snapshot lists a producer several times, it
// has several, and all but the last stay open forever.
//
// At each marker, the last stable offset moves to the oldest open transaction of
// the other producers. To find that quickly, however many transactions are open,
// this is a heap of producers, each with a heap of offsets.
type openTxns struct {
	byOffset map[int64]*txnsOf
	of       map[int64]*txnsOf // by producer id
	heap     producerHeap
}

// txnsOf holds the first offsets of a producer's open transactions, the
// smallest first. Only the smallest is certainly still open, because ended
// transactions are removed when they reach the top.
type txnsOf struct {
	producerID int64
	offsets    offsetHeap
	at         int // in the heap of producers
}

func newOpenTxns() openTxns {
	return openTxns{byOffset: make(map[int64]*txnsOf), of: make(map[int64]*txnsOf)}
}

func (o *openTxns) start(first, producerID int64) {
	t := o.of[producerID]
	before := o.byOffset[first]
	if before != nil && before == t {
		return
	}
	if t == nil {
		t = &txnsOf{producerID: producerID}
		o.of[producerID] = t
	}
	o.byOffset[first] = t
	heap.Push(&t.offsets, first)
	if len(t.offsets) == 1 {
		heap.Push(&o.heap, t)
	} else {
		heap.Fix(&o.heap, t.at)
	}
	if before != nil {
		o.dropEnded(before)
	}
}

// complete removes a transaction, or returns false if there is none.
func (o *openTxns) complete(first int64) bool {
	t := o.byOffset[first]
	if t == nil {
		return false
	}
	delete(o.byOffset, first)
	o.dropEnded(t)
	return true
}

// dropEnded removes ended transactions from the top of a producer's offsets.
func (o *openTxns) dropEnded(t *txnsOf) {
	for len(t.offsets) > 0 && o.byOffset[t.offsets[0]] != t {
		heap.Pop(&t.offsets)
	}
	if len(t.offsets) > 0 {
		heap.Fix(&o.heap, t.at)
		return
	}
	heap.Remove(&o.heap, t.at)
	delete(o.of, t.producerID)
}

// first returns the transaction with the smallest first offset.
func (o *openTxns) first() (first, producerID int64, ok bool) {
	if len(o.heap) == 0 {
		return 0, 0, false
	}
	return o.heap[0].offsets[0], o.heap[0].producerID, true
}

// firstOfOthers returns the smallest first offset of a transaction of another
// producer.
func (o *openTxns) firstOfOthers(producerID int64) (first int64, ok bool) {
	others := o.heap[:min(3, len(o.heap))] // the smallest, and its two children, of which one is the second smallest
	for _, t := range others {
		if t.producerID != producerID && (!ok || t.offsets[0] < first) {
			first = t.offsets[0]
			ok = true
		}
	}
	return first, ok
}

type offsetHeap []int64

func (h offsetHeap) Len() int           { return len(h) }
func (h offsetHeap) Less(i, j int) bool { return h[i] < h[j] }
func (h offsetHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *offsetHeap) Push(offset any)   { *h = append(*h, offset.(int64)) }
func (h *offsetHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

type producerHeap []*txnsOf

func (h producerHeap) Len() int           { return len(h) }
func (h producerHeap) Less(i, j int) bool { return h[i].offsets[0] < h[j].offsets[0] }
func (h producerHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].at = i
	h[j].at = j
}
func (h *producerHeap) Push(t any) {
	t.(*txnsOf).at = len(*h)
	*h = append(*h, t.(*txnsOf))
}
func (h *producerHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

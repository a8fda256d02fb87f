package dump

import (
	"github.com/kafsck/kafsck/internal/base/stream/budget"
	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file turns batches and records into the output of dump.

// renderer is the state of one worker.
type renderer struct {
	recordWriter  // formats records; it embeds the current logDump, so w.Format and d.Format are the same
	batchLine     batchLine
	decoder       recordbatch.Decoder
	inspector     recordbatch.Decoder // reads a batch for its header line or for --hex, while decoder is in use
	checker       batchcheck.Checker  // for the batches whose records aren't rendered
	checked       batchcheck.Result
	internal      topics.Decoder // for Kafka's internal topics, such as __consumer_offsets
	schemaDecoder *schemas.Decoder
	out           *rendered            // the current output
	emit          func(*rendered) bool // receives the output
	stopped       bool                 // emit has returned false, so no more output is needed

	unit     work               // the current one
	share    *budget.Share      // of that unit
	item     int                // the index of the current batch in the unit's chunk
	statuses []isolation.Status // of the unit's items; empty until one is needed

	batchIsUnchecked bool // all records of the current batch are unchecked
	searchedValues   bool // a pattern for values has been tested on a record of this log
	mismatch         side // the sides of the current record by which a pattern has ruled it out, if any
}

// render converts consecutive items of a log to text or JSON, and emits the output in pieces. Damage inside records is
// found here, and all other damage is already in in.faults.
func (w *renderer) render(d *logDump, in work, emit func(*rendered) bool) {
	w.logDump = d
	w.checker.Internal.Topic = d.checkedTopic
	w.full = w.piece // the recordWriter calls it when its buffer is full
	w.out = newRendered()
	w.emit = emit
	w.stopped = false
	w.unit, w.statuses = in, w.statuses[:0]
	for i := in.from; i < in.to && !w.stopped; i++ {
		item := &in.chunk.Items[i]
		var damage []finding.Finding
		fault := in.faults[i]
		if fault.finding != nil {
			damage = append(damage, *fault.finding)
		}
		w.batchIsUnchecked = fault.isUnchecked
		w.item = i
		if item.IsBatch() {
			w.batch(d, &item.Batch, damage)
		} else {
			if d.Format == Hex {
				w.hexDamage(item.Err)
			}
			w.out.addFindings(damage)
		}
		if d.reachedLimit() {
			break
		}
		w.flush()
	}
	w.emit(w.out)
	w.out = nil
}

// flush emits the text if it is a full piece.
func (w *renderer) flush() {
	if w.out.isFull() && !w.stopped {
		w.stopped = !w.emit(w.out)
		w.out = newRendered()
	}
}

// piece emits the text so far in the middle of a long record, and returns the buffer to continue with.
func (w *renderer) piece(text []byte) []byte {
	w.out.text = text
	w.flush()
	if w.stopped {
		w.out.text = w.out.text[:0]
	}
	return w.out.text
}

// addFindings adds findings at the current end of the text.
func (r *rendered) addFindings(findings []finding.Finding) {
	for _, f := range findings {
		r.findings = append(r.findings, placedFinding{at: len(r.text), finding: f})
	}
}

// batch renders one batch, and its records if requested.
func (w *renderer) batch(d *logDump, b *recordbatch.Batch, damage []finding.Finding) {
	if d.reachedLimit() || !d.selectsBatch(b) { // a limit of 0 is reached before the first batch
		w.noteHidden(b)
		w.out.addFindings(damage)
		return
	}
	if w.batchIsUnchecked && d.leavesOutUnchecked() {
		w.out.skipped++
		w.out.addFindings(damage)
		return
	}
	if d.withholdsRecords(b) {
		w.withheldBatch(b, damage)
		return
	}
	needsCheck := d.OnlyDamaged || !batchcheck.HasPlainHeader(b)
	if needsCheck && !d.ReadsRecords() {
		damage = append(damage, w.contentFaults(b)...)
	}
	if w.hidesAsUndamaged(d, b, damage) {
		return
	}
	if !d.showsBatchWithFirstMatch(b) {
		w.header(b)
	}
	w.out.addFindings(damage)
	// --limit counts records if they are read, and batches otherwise.
	shown := int64(1)
	if d.ReadsRecords() {
		shown = 0
		if w.appendedValues(b) { // the fast path has printed all values
			shown = int64(b.Count)
		} else if !w.batchIsUnchecked && d.rulesOutBatch(b) && !w.mayLackSchemas(b) {
			w.out.addFindings(w.contentFaults(b))
		} else if b.HasContent() { // more than its header is available
			shown = w.records(d, b, d.Format)
		}
	} else {
		w.noteShown(b.BaseOffset())
	}
	w.out.shown += shown
	if d.Limit >= 0 {
		d.leftOfLimit -= shown
	}
}

// showsBatchWithFirstMatch reports whether only the records of b can show that it belongs in the output. That is so in a
// search, and for every batch that ends after a range of times, because no header has the oldest timestamp.
func (o *Options) showsBatchWithFirstMatch(b *recordbatch.Batch) bool {
	return o.filtersByContent() || b.MaxTimestamp > o.ToTime
}

// contentFaults checks a batch whose records aren't rendered. It only decodes them if the dump reads records, or
// if the user asks for damaged batches.
func (w *renderer) contentFaults(b *recordbatch.Batch) []finding.Finding {
	if !b.Valid() || !b.HasContent() { // a wrong checksum or magic explains any other fault
		return nil
	}
	w.checker.File = w.subject
	w.checker.HeadersOnly = !w.OnlyDamaged && !w.ReadsRecords()
	w.checker.Check(b, &w.checked)
	return w.checked.AllFaults()
}

// hidesAsUndamaged reports whether the dump shows only damaged batches, and b has no damage.
func (w *renderer) hidesAsUndamaged(d *logDump, b *recordbatch.Batch, damage []finding.Finding) bool {
	return d.OnlyDamaged && len(damage) == 0 && !w.hasDamagedRecords(d, b)
}

func (w *renderer) header(b *recordbatch.Batch) {
	switch out := w.out; w.Format {
	case Text:
		out.text = w.batchLine.append(out.text, b, w.shownChecksum(b.CRC))
	case JSON:
		in := recordbatch.Inspection{FirstOffset: b.BaseOffset(), Count: int(b.Count), Valid: b.Valid()}
		if b.IsLegacy() {
			in, _ = w.inspector.Inspect(b)
		}
		out.text = appendBatchJSON(out.text, w.fileJSON, b, in, w.IsRedacted())
	case Hex:
		w.hexBatch(b)
	}
}

// hasDamagedRecords reports whether the records of b are damaged. The damage is found again
// when they are rendered.
func (w *renderer) hasDamagedRecords(d *logDump, b *recordbatch.Batch) bool {
	if !d.ReadsRecords() || !b.HasContent() {
		return false
	}
	out := w.out
	w.out = newRendered()
	w.records(d, b, Overview) // this format renders no text, but still collects the findings
	found := len(w.out.findings) > 0
	w.out.release()
	w.out = out
	return found
}

// records renders the records of b in a format, reports damage, and returns how
// many records were shown. Text is emitted piece by piece as soon as there is a
// record, so a batch may decompress to more than fits in memory.
func (w *renderer) records(d *logDump, b *recordbatch.Batch, format Format) (shown int64) {
	headerIsDue := d.showsBatchWithFirstMatch(b)
	onlyRanges := d.selectsOnlyByRanges()
	w.status = isolation.StatusCommitted
	needsStatus := format != Overview // until the first selected record
	var check batchcheck.Check
	if !check.Begin(d.subject, b, &w.checked) {
		w.addFaultsOf(b)
		return 0
	}
	skipsSome := false
	w.decoder.Reset(b)
	for !w.stopped && w.decoder.Next() {
		r := w.decoder.Record()
		check.Record(r)
		if d.checkedTopic != topics.None {
			w.checker.Internal.Record(d.subject, b, r, &w.checked)
		}
		decoded, selected := decoded{}, d.recordInRanges(r)
		isUnchecked := w.isUnchecked(r)
		if selected && isUnchecked && d.leavesOutUnchecked() {
			if !skipsSome {
				w.out.skipped++
			}
			skipsSome = true
			continue
		}
		if !onlyRanges {
			decoded, selected = w.selects(b, r)
			isWithinLimit := d.Limit < 0 || shown < d.leftOfLimit
			if d.decodes() && isWithinLimit && !w.excusesDecoding(b, decoded, selected) {
				w.countDecoding(r, decoded, selected)
			}
			decoded = w.printable(decoded) // drops the decoded contents if the user wants, say, hex or redacted values
		}
		if !selected {
			continue
		}
		if d.Limit >= 0 && shown >= d.leftOfLimit {
			w.addFaultsOf(b)
			return shown
		}
		if needsStatus {
			w.status, needsStatus = w.statusOf(b), false
		}
		if w.status != isolation.StatusCommitted && !w.admitsUncommitted() {
			continue
		}
		shown++
		if shown == 1 {
			w.noteShown(r.Offset)
		}
		if headerIsDue && shown == 1 && format != Overview {
			w.header(b)
		}
		switch format {
		case Text:
			w.out.text = w.text(w.out.text, b, r, decoded)
		case JSON:
			w.out.text = w.json(w.out.text, b, r, decoded)
		case Envelope:
			w.out.text = w.envelope(w.out.text, b, r, decoded)
		case Formatted:
			w.out.text = w.formatted(w.out.text, r, decoded)
		case Table:
			w.addRow(r, decoded)
		}
		if isUnchecked {
			w.out.markUnchecked(format, r.Offset)
		}
		// In one of Kafka's internal topics (ownTopic), a record that doesn't decode in that topic's format is damage.
		if own := decoded.internal; own != nil && d.ownTopic && own.Damaged() {
			w.out.addFindings([]finding.Finding{own.Finding(d.subject, b)})
		}
		if w.out.isFull() {
			w.flush()
		}
	}
	if w.schemaDecoder != nil {
		w.schemaDecoder.Release()
	}
	check.End(w.decoder.Err())
	w.addFaultsOf(b)
	return shown
}

// printable returns what may be printed of d. A ValueFormat such as redacted hides the decoded
// contents, and keeps only the errors that --only-undecodable asks for.
func (w *renderer) printable(d decoded) decoded {
	switch {
	case w.printsRaw, d.schema != nil && d.schema.HasNoSchema():
		return decoded{}
	case w.ValueFormat == ValueDecoded:
		return d
	case d.schema == nil || !w.OnlyUndecodable:
		return decoded{}
	case w.IsRedacted():
		d.schema.Redact() // the reason in an error could reveal the contents too
	}
	d.schema.Key.JSON, d.schema.Value.JSON = nil, nil
	return d
}

// addFaultsOf reports the faults in the records of b, unless a wrong checksum or magic explains them.
func (w *renderer) addFaultsOf(b *recordbatch.Batch) {
	if b.Valid() {
		w.out.addFindings(w.checked.AllFaults())
	}
}

// selectsOnlyByRanges reports whether selects would do no more than recordInRanges. Most dumps
// are like that, and save its cost for each record.
func (d *logDump) selectsOnlyByRanges() bool {
	return !d.decodes() && !d.filtersByContent() && d.consumer == nil && d.start == nil
}

// selects reports whether a record passes all filters, and returns as much of it as was decoded to find out.
func (w *renderer) selects(b *recordbatch.Batch, r *recordbatch.Record) (contents decoded, selected bool) {
	w.mismatch = noSide
	belowLogStart := w.consumer != nil && r.Offset < w.consumer.First
	if !w.recordInRanges(r) || belowLogStart || w.start.skipsRecord(b, r) {
		return contents, false
	}
	return w.search(b, r)
}

// selectsBatch reports whether b may have records that pass the filters. A nil start or consumer excludes nothing. A
// format with only records prints what a consumer could get, so it has no place for control records.
func (d *logDump) selectsBatch(b *recordbatch.Batch) bool {
	if d.start.skipsBatch(b) || d.Format.hasOnlyRecords() && b.IsControl() {
		return false
	}
	return d.batchInRanges(b) && d.consumer.Gets(b, b.Position)
}

// batchInRanges reports whether b may have records in the ranges.
func (o *Options) batchInRanges(b *recordbatch.Batch) bool {
	if b.LastOffset() < o.FromOffset || o.beginsAfterRange(b) {
		return false
	}
	if b.MaxTimestamp < o.FromTime {
		return false
	}
	if b.FirstTimestamp() > o.ToTime && firstTimestampIsOldest(b) {
		return false
	}
	return !o.HasProducerID || b.ProducerID == o.ProducerID
}

// beginsAfterRange reports whether the first offset of b is past ToOffset. A compressed message of format v0 or v1 has
// only its last offset in its header, so it is decoded if that doesn't decide. If that fails, it counts as in the range.
func (o *Options) beginsAfterRange(b *recordbatch.Batch) bool {
	if b.BaseOffset() <= o.ToOffset || !logcheck.IsWrapper(b) {
		return b.BaseOffset() > o.ToOffset
	}
	contents, err := new(recordbatch.Decoder).Inspect(b)
	return err == nil && contents.FirstOffset > o.ToOffset
}

// firstTimestampIsOldest reports whether no record of b can be older than its base timestamp. A later record may be, so
// this is only certain for a batch of one record. With a delete horizon, the base timestamp is that horizon.
func firstTimestampIsOldest(b *recordbatch.Batch) bool {
	return b.Count == 1 && !b.IsLegacy() && !b.Attributes.HasDeleteHorizon()
}

func (o *Options) recordInRanges(r *recordbatch.Record) bool {
	return r.Offset >= o.FromOffset && r.Offset <= o.ToOffset &&
		r.Timestamp >= o.FromTime && r.Timestamp <= o.ToTime
}

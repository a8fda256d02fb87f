package notation

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// sharedKey is the key of every record that is drawn without one.
const sharedKey = "key"

// Parse returns the log in a drawing. It panics if the drawing breaks the legend, which is a mistake in the test.
func Parse(drawing string) Log {
	p := parser{
		drawing:   drawing,
		log:       Log{Segments: []Segment{{}}, Epochs: []batchtest.EpochStart{{}}, HighWatermark: -1},
		sequences: map[int64]int32{},
	}
	for p.word = range strings.FieldsSeq(drawing) {
		for p.word != "" {
			p.next()
		}
	}
	return p.log
}

type parser struct {
	drawing   string
	word      string // what is left of the current word
	log       Log
	sequences map[int64]int32 // by producer
}

// next consumes one symbol.
func (p *parser) next() {
	switch {
	case p.accept("|"):
		p.log.Segments = append(p.log.Segments, Segment{Base: p.log.End, End: p.log.End})
	case p.accept("/"):
		p.beginEpoch()
	case p.accept("^"):
		p.log.HighWatermark = p.log.End
	case p.accept("<"):
		p.log.CleanerOffset = p.log.End
	case p.accept("."):
		p.advance()
	case p.accept("~"):
		p.require(p.log.Segments[0].Base == p.log.End && len(p.log.Segments) == 1, "~ must be at the beginning")
		p.advance()
		p.segment().Base = p.log.End
	case p.accept("?"):
		p.add(Batch{Kind: Damage})
	default:
		p.add(p.batch())
	}
}

// batch consumes a batch, with the symbols that change it.
func (p *parser) batch() Batch {
	emptied := p.accept("(")
	b := p.content()
	if emptied {
		p.require(p.accept(")"), "brackets must enclose one batch")
		b.Empty = true
	}
	if p.accept("'") {
		p.require(b.Producer != 0, "' must follow a batch that has a producer")
		b.Producer = 2
	}
	b.ToDamage = p.accept("!")
	if b.Kind == Data && b.Producer != 0 {
		b.Sequence = p.sequences[b.Producer]
		p.sequences[b.Producer]++
	}
	return b
}

// content consumes a record, a marker or an empty batch.
func (p *parser) content() Batch {
	switch {
	case p.accept("+"):
		return Batch{Kind: Commit, Producer: 1, Transactional: true}
	case p.accept("-"):
		return Batch{Kind: Abort, Producer: 1, Transactional: true}
	case p.accept("*"):
		return Batch{Key: sharedKey, Value: "*", Producer: 1}
	case p.accept("_"):
		return Batch{Empty: true}
	}
	p.require(p.word != "", "a batch must follow")
	first := rune(p.word[0])
	p.require(unicode.IsLetter(first) || unicode.IsDigit(first), "the legend has no "+string(first))
	var b Batch
	if key, rest, found := strings.Cut(p.word, "="); found {
		b.Key = strings.ToLower(key)
		b.Value = strings.TrimRight(rest, ")'!")
		p.require(!strings.ContainsAny(b.Key+b.Value, "=+*_.?~|/^<()'!"), "k=v needs spaces around it")
		p.word = rest[len(b.Value):]
	} else {
		b.Key = sharedKey
		b.Value = string(first)
		if unicode.IsDigit(first) {
			b.Key = b.Value
		}
		p.word = p.word[1:]
	}
	if unicode.IsUpper(first) {
		b.Producer = 1
		b.Transactional = true
	}
	return b
}

// beginEpoch starts the next leader epoch. As in Kafka, it replaces an epoch that has no offset.
func (p *parser) beginEpoch() {
	next := batchtest.EpochStart{Epoch: p.epoch().Epoch + 1, Offset: p.log.End}
	if p.epoch().Offset == next.Offset {
		*p.epoch() = next
		return
	}
	p.log.Epochs = append(p.log.Epochs, next)
}

func (p *parser) add(b Batch) {
	b.Offset = p.log.End
	b.Epoch = p.epoch().Epoch
	p.segment().Batches = append(p.segment().Batches, b)
	p.advance()
}

func (p *parser) advance() {
	p.log.End++
	p.segment().End = p.log.End
}

func (p *parser) segment() *Segment { return &p.log.Segments[len(p.log.Segments)-1] }

func (p *parser) epoch() *batchtest.EpochStart { return &p.log.Epochs[len(p.log.Epochs)-1] }

// accept consumes a symbol if it comes next.
func (p *parser) accept(symbol string) (found bool) {
	p.word, found = strings.CutPrefix(p.word, symbol)
	return found
}

func (p *parser) require(holds bool, rule string) {
	if !holds {
		panic(fmt.Sprintf("drawing %q, offset %d: %s", p.drawing, p.log.End, rule))
	}
}

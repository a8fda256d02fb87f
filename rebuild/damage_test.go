package rebuild

import (
	"errors"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

func TestDamageNamesItsCause(t *testing.T) {
	thrown := &indexfile.KafkaError{Class: "SomeException"}
	for want, d := range map[string]Damage{
		"position 0: the last batch is incomplete; a broker's recovery truncates the log there":                    {},
		"position 0: the offsets there are out of order; a broker's recovery empties the segment":                  {Thrown: thrown, consequence: logsegment.Emptied},
		"position 0: the offsets there don't fit the segment's base offset; a broker splits the segment, or fails": {Thrown: thrown, consequence: logsegment.Split},
		"position 0: a broker rejects the batch there; a broker does not load the log":                             {Thrown: thrown, consequence: logsegment.LoadFails},
	} {
		if got := d.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLoadErrorWrapsTheExceptionWithoutPrintingIt(t *testing.T) {
	thrown := &indexfile.KafkaError{Class: "SomeException"}
	err := &loadError{&startup.Failure{KafkaError: thrown, File: "0.log", Position: 7, Reason: "load-fails"}}
	if want := "0.log: position 7: a broker fails to load the partition here"; err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
	if !errors.Is(err, ErrDamaged) || !errors.Is(err, thrown) {
		t.Errorf("%v must wrap ErrDamaged and the exception", err)
	}
}

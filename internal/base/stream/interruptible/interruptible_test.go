package interruptible

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

func TestBytesPassUnchanged(t *testing.T) {
	content := bytes.Repeat([]byte("kafsck\n"), largestWrite/3)
	var out bytes.Buffer
	if n, err := Writer(t.Context(), &out).Write(content); err != nil || n != len(content) || !bytes.Equal(out.Bytes(), content) {
		t.Errorf("%d of %d bytes were written: %v", n, len(content), err)
	}
	if err := iotest.TestReader(Reader(t.Context(), bytes.NewReader(content[:1000])), content[:1000]); err != nil {
		t.Error(err)
	}
}

func TestBlockedCallsEndWithTheRun(t *testing.T) {
	for name, call := range map[string]func(context.Context, io.Reader, io.Writer) (int, error){
		"read": func(ctx context.Context, r io.Reader, _ io.Writer) (int, error) {
			return Reader(ctx, r).Read([]byte{0})
		},
		"write": func(ctx context.Context, _ io.Reader, w io.Writer) (int, error) {
			return Writer(ctx, w).Write([]byte{0})
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Hour, cancel)
			r, w := io.Pipe()
			defer r.Close()
			if _, err := call(ctx, r, w); !errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

func TestTheLastMessageOfARunIsWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		var out bytes.Buffer
		w := Writer(ctx, &out)
		time.Sleep(time.Minute)
		if _, err := io.WriteString(w, "interrupted"); err != nil || out.String() != "interrupted" {
			t.Errorf("%q, %v", &out, err)
		}
	})
}

func TestCallLeavesABusyFunctionBehind(t *testing.T) {
	if n, err := Call(t.Context(), func() (int, error) { return 7, io.EOF }); n != 7 || !errors.Is(err, io.EOF) {
		t.Errorf("got %d, %v", n, err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	_, err := Call(ctx, func() (int, error) {
		interrupt()
		<-t.Context().Done()
		return 7, nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

package budget_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
)

func run(ctx context.Context) context.Context {
	return budget.With(ctx, budget.Limits{Shared: 10, Unit: 20, Ratio: 3, Spare: 100})
}

// A unit waits for memory until enough is free, or until it is the first.
func TestUnitsWaitForTheirTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := run(t.Context())
		first, turn := budget.Unit(ctx)
		second, turn2 := budget.Unit(ctx)
		turn()
		if err := budget.Of(first).Hold(15); err != nil {
			t.Errorf("the first unit gets no memory: %v", err)
		}
		got := make(chan error, 1)
		hold := func() { got <- budget.Of(second).Hold(5) }
		for _, what := range []struct {
			name string
			do   func()
		}{
			{"memory is free", func() { budget.Of(first).Free(15) }},
			{"it is its turn", turn2},
		} {
			go hold()
			synctest.Wait()
			select {
			case err := <-got:
				t.Fatalf("before %s: %v", what.name, err)
			default:
			}
			what.do()
			if err := <-got; err != nil {
				t.Errorf("when %s: %v", what.name, err)
			}
			budget.Of(second).Free(5)
			_ = budget.Of(first).Hold(15)
		}
	})
}

// A unit inside another one has its turn when both have.
func TestPartsOfUnits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		outer, turn := budget.Unit(run(t.Context()))
		inner, innerTurn := budget.Unit(outer)
		innerTurn()
		done := make(chan struct{})
		go func() {
			defer close(done)
			if err := budget.Of(inner).Hold(11); err != nil {
				t.Error(err)
			}
		}()
		synctest.Wait()
		select {
		case <-done:
			t.Error("a part of a unit doesn't wait for the turn of the unit")
		default:
		}
		turn()
		<-done
		if err := budget.Of(inner).Hold(10); !errors.Is(err, budget.ErrSpent) {
			t.Errorf("21 bytes of 20 for a unit: %v", err)
		}
	})
}

// Data that decompresses out of proportion is granted in the order of the units.
func TestTakeSpareInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := run(t.Context())
		if n := budget.Of(ctx).Proportionate(7); n != 21 {
			t.Errorf("%d bytes for 7", n)
		}
		granted := make([]int64, 6)
		turns := make([]func(), len(granted))
		for i := range granted {
			var unit context.Context
			unit, turns[i] = budget.Unit(ctx)
			go func() { granted[i], _ = budget.Of(unit).TakeSpare(30) }()
		}
		for _, turn := range turns {
			turn()
			synctest.Wait()
		}
		if want := []int64{30, 30, 30, 10, 0, 0}; !slices.Equal(granted, want) {
			t.Errorf("granted %d, want %d", granted, want)
		}
	})
}

func TestInterrupt(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	ctx = run(ctx)
	unit, _ := budget.Unit(context.WithoutCancel(ctx))
	got := make(chan error)
	go func() { got <- budget.Of(unit).Hold(11) }()
	go func() { _, err := budget.Of(unit).TakeSpare(1); got <- err }()
	if budget.Of(unit).Stopped() {
		t.Error("stopped too early")
	}
	cancel()
	for range 2 {
		if err := <-got; !errors.Is(err, budget.ErrStopped) {
			t.Error(err)
		}
	}
	if !budget.Of(unit).Stopped() {
		t.Error("not stopped")
	}
}

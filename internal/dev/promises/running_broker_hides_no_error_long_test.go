//go:build long

package promises

import "testing"

func TestARunningBrokerHidesNoErrorOfAnyInput(t *testing.T) {
	checkRunningZoo(t, 1)
	checkRunningExample(t, 1)
}

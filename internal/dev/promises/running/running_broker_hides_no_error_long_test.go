//go:build long

package running

import "testing"

func TestARunningBrokerHidesNoErrorOfAnyInput(t *testing.T) {
	checkRunningZoo(t, 1)
	checkRunningExample(t, 1)
}

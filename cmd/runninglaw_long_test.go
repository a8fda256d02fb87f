//go:build long

package cmd_test

import "testing"

func TestARunningBrokerHidesNoErrorOfAnyInput(t *testing.T) {
	checkRunningZoo(t, 1)
	checkRunningExample(t, 1)
}

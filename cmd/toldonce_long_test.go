//go:build long

package cmd_test

import "testing"

func TestManyMoreFaultsAreToldAlike(t *testing.T) { checkFaultsAreToldAlike(t, 25, 200) }

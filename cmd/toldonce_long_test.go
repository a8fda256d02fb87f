//go:build long

package cmd

import "testing"

func TestManyMoreFaultsAreToldAlike(t *testing.T) { checkFaultsAreToldAlike(t, 25, 200) }

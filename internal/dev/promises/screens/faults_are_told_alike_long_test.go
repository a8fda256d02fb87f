//go:build long

package screens

import "testing"

func TestManyMoreFaultsAreToldAlike(t *testing.T) { checkFaultsAreToldAlike(t, 25, 200) }

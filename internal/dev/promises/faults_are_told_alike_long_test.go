//go:build long

package promises

import "testing"

func TestManyMoreFaultsAreToldAlike(t *testing.T) { checkFaultsAreToldAlike(t, 25, 200) }

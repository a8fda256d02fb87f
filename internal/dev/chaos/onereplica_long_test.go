//go:build long

package chaos_test

import "testing"

func TestSeveralFaultsInManyReplicas(t *testing.T) { eachAccident(t, 2, 24) }

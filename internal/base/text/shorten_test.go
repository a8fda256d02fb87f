package text

import (
	"slices"
	"testing"
)

func TestShortenedNamesStayDistinct(t *testing.T) {
	for _, c := range []struct{ names, want []string }{
		{[]string{"orders-0", "payments-fraud-store-changelog-7"}, []string{"orders-0", "payments-f…angelog-7"}},
		{
			[]string{"payments-app1-store-changelog-7", "payments-app2-store-changelog-7", "payments-app2-store-changelog-8"},
			[]string{"payments-app1…elog-7", "payments-app2…elog-7", "payments-a…angelog-8"},
		},
		{ // the difference is too far from both ends
			[]string{"payments-fraud-detector-1-aggregate-changelog-7", "payments-fraud-detector-2-aggregate-changelog-7"},
			[]string{"payments-fraud-detector-1-aggregate-changelog-7", "payments-fraud-detector-2-aggregate-changelog-7"},
		},
	} {
		if got := ShortenAll(c.names, 20); !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

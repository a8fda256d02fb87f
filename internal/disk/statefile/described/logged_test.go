package described

import (
	"strings"
	"testing"
)

func TestIsLogged(t *testing.T) {
	for line, want := range map[string]bool{
		"[2026-01-05 10:00:00,123] WARN [AdminClient] Connection failed": true,
		"INFO":                          true,
		"INFORMATION-client | INFO ok":  true,
		"Topic: INFORMATION":            false,
		"Topic: orders_ERROR Leader: 1": false,
		"Topic: DEBUG2":                 false,
	} {
		if got := isLogged(line); got != want {
			t.Errorf("isLogged(%q) = %v, want %v", line, got, want)
		}
	}
}

func TestWordsHaveOnlyLettersDigitsAndUnderscores(t *testing.T) {
	const inWords = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
	for c := range rune(256) {
		if isSeparator := !strings.ContainsRune(inWords, c); isLogged("INFO"+string(c)) != isSeparator {
			t.Errorf("%q separates words: want %t", c, isSeparator)
		}
	}
}

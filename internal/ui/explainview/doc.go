// Package explainview prints the result of kafsck explain: what a finding code or a broker's error means.
package explainview

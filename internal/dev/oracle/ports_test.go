//go:build kafka

package oracle

import (
	"fmt"
	"net"
	"testing"
)

func TestAPortIsOnlyGivenOutOnce(t *testing.T) {
	ports, err := FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	if reservePort(ports[0]) == nil {
		t.Error("the port can be reserved again while its broker is stopped")
	}
	l, err := net.Listen("tcp4", fmt.Sprintf("127.0.0.1:%d", ports[0]))
	if err != nil {
		t.Fatalf("a broker can't listen on it: %v", err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

//go:build kafka || recipes

package oracle

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
)

// Misplace makes a producer of an earlier release deliver batches of the topic
// public to the topic secret as well (CVE-2026-35554). It creates the log dirs of
// two brokers, and has stopped both when it returns.
func (e *EarlierClient) Misplace(c *Client, root1, root2 string) {
	tb := e.c.tb
	tb.Helper()
	slow := slowBroker{release: make(chan struct{})}
	brokers := BrokerOpts{Format: true, Create: []Topic{{Name: "both", Partitions: 1, Replicas: 2}}, Advertise: slow.before}
	cluster := c.ClusterUp(brokers, root1, root2)
	cluster.consume(BrokerOpts{Create: []Topic{{Name: "secret", Partitions: 6}, {Name: "public", Partitions: 6}}, InSync: true})
	h := e.c.server.harness
	ctx, cancel := context.WithTimeout(tb.Context(), Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, h.java, h.jvmArgs("oracle.MisplaceCmd", cluster.Address())...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		tb.Fatal(err)
	}
	if slow.begun, err = cmd.StdinPipe(); err != nil {
		tb.Fatal(err)
	}
	slow.on.Store(true)
	if err := cmd.Start(); err != nil {
		tb.Fatal(err)
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if lines.Text() == "written" {
			close(slow.release)
		}
	}
	if err := cmd.Wait(); err != nil {
		tb.Fatal("the producer: ", err)
	}
	cluster.Stop()
}

// slowBroker is a proxy between clients and the second broker. While it is on, it
// reads only the beginning of what a new connection writes.
type slowBroker struct {
	on      atomic.Bool
	begun   io.Writer // gets a line when that beginning has been read
	release chan struct{}
	second  bool
}

// before returns the address that the broker advertises instead of its own.
func (s *slowBroker) before(address string) (string, error) {
	if !s.second {
		s.second = true
		return address, nil
	}
	// Make the kernel buffer little.
	small := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) (err error) {
		return errors.Join(c.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 16<<10) }), err)
	}}
	l, err := small.Listen(context.Background(), "tcp4", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			go s.serve(client, address)
		}
	}()
	return l.Addr().String(), nil
}

func (s *slowBroker) serve(client net.Conn, address string) {
	defer client.Close()
	broker, err := net.Dial("tcp4", address)
	if err != nil {
		return
	}
	defer broker.Close()
	go func() {
		_, _ = io.Copy(client, broker)
		client.Close()
	}()
	if s.on.Load() {
		if _, err := io.CopyN(broker, client, 30_000); err != nil {
			return
		}
		_, _ = io.WriteString(s.begun, "\n") // if the producer has ended, Misplace reports that
		<-s.release
	}
	_, _ = io.Copy(broker, client)
}

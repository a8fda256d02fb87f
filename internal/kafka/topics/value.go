package topics

import (
	"strconv"

	"github.com/kafsck/kafsck/internal/kafka/topics/message"
)

// appendValue appends the JSON of a coordinator's value as Kafka's dump tool prints
// it. That is the message itself, except for two types with extra decoding.
func (d *Decoded) appendValue(dst []byte) []byte {
	switch {
	case d.Topic == TransactionState:
		return d.appendTransaction(dst)
	case d.Topic == ConsumerOffsets && d.Type == "GROUP_METADATA":
		return d.appendGroup(dst)
	}
	return d.Value.AppendJSON(dst)
}

// TransactionStates are Kafka's names of a transaction's states, by number.
var TransactionStates = [...]string{
	"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence",
}

func isTransactionState(n int64) bool { return 0 <= n && n < int64(len(TransactionStates)) }

// appendTransaction writes the name of the state instead of its number.
func (d *Decoded) appendTransaction(dst []byte) []byte {
	return d.Value.AppendJSONFunc(dst, func(dst []byte, f *message.Field, v *message.Value) ([]byte, bool) {
		if f.Name != "transactionStatus" {
			return dst, false
		}
		dst = append(dst, '"')
		if isTransactionState(v.Int) {
			dst = append(dst, TransactionStates[v.Int]...)
		} else {
			dst = strconv.AppendInt(dst, v.Int, 10)
		}
		return append(dst, '"'), true
	})
}

// appendGroup decodes the data that members of a classic group sent, if they are
// consumers: an i16 version, then ConsumerProtocolSubscription or
// ConsumerProtocolAssignment. If it can't be read, it is printed as bytes.
func (d *Decoded) appendGroup(dst []byte) []byte {
	if d.Value.Get("protocolType").Text() != ConsumerProtocol {
		return d.Value.AppendJSON(dst)
	}
	return d.Value.AppendJSONFunc(dst, func(dst []byte, f *message.Field, v *message.Value) ([]byte, bool) {
		var schema *message.Schema
		switch f.Name {
		case "subscription":
			schema = subscription
		case "assignment":
			schema = assignment
		default:
			return dst, false
		}
		m, err := readProtocol(schema, v.Bytes)
		if err != nil {
			return dst, false
		}
		return m.AppendJSON(dst), true
	})
}

// ConsumerProtocol is the protocol type of classic groups whose members are
// consumers.
const ConsumerProtocol = "consumer"

// ReadSubscription reads the subscription of a consumer in a classic group: an i16
// version and a ConsumerProtocolSubscription.
func ReadSubscription(b []byte) (message.Message, error) { return readProtocol(subscription, b) }

// ReadAssignment reads the assignment of a consumer in a classic group: an i16
// version and a ConsumerProtocolAssignment.
func ReadAssignment(b []byte) (message.Message, error) { return readProtocol(assignment, b) }

var (
	subscription = message.Named(message.Common(), "ConsumerProtocolSubscription")
	assignment   = message.Named(message.Common(), "ConsumerProtocolAssignment")
)

func readProtocol(schema *message.Schema, b []byte) (message.Message, error) {
	version, rest, ok := cutInt16(b)
	if !ok {
		return message.Message{}, errShort
	}
	m, _, err := schema.Read(rest, version)
	return m, err
}

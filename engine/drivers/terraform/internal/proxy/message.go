package proxy

import (
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

// message is an encoded protocol buffer. It is never decoded whole, so unknown fields survive.
type message []byte

type field struct {
	number protowire.Number
	whole  message // with its tag
	value  message // without a length
}

// fields yields the fields of the message. If the rest is malformed, it yields that as field 0.
func (m message) fields() iter.Seq[field] {
	return func(yield func(field) bool) {
		for rest := m; len(rest) > 0; {
			number, kind, size := protowire.ConsumeField(rest)
			if size < 0 {
				yield(field{whole: rest})
				return
			}
			_, _, tag := protowire.ConsumeTag(rest)
			f := field{number, rest[:size], rest[tag:size]}
			if kind == protowire.BytesType {
				f.value, _ = protowire.ConsumeBytes(f.value)
			}
			if rest = rest[size:]; !yield(f) {
				return
			}
		}
	}
}

// get returns a field's last value, or nil.
func (m message) get(number protowire.Number) (value message) {
	for f := range m.fields() {
		if f.number == number {
			value = f.value
		}
	}
	return value
}

func (m message) isTrue(number protowire.Number) bool {
	n, _ := protowire.ConsumeVarint(m.get(number))
	return n != 0
}

func (m message) with(number protowire.Number, value message) message {
	return protowire.AppendBytes(protowire.AppendTag(m, number, protowire.BytesType), value)
}

// frame carries any message through gRPC, as unknown fields.
type frame = emptypb.Empty

func (m message) frame() *frame {
	f := &frame{}
	f.ProtoReflect().SetUnknown([]byte(m))
	return f
}

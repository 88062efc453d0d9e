package proxy

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// Schema holds a provider's answers to the two schema requests.
type Schema struct {
	protocol   int
	types      message
	identities message // nil if the provider does not implement the request
}

// Field numbers, which protocols 5 and 6 share.
const (
	providerField     = 1 // of GetProviderSchema.Response
	resourcesField    = 2
	dataSourcesField  = 3
	diagnosticsField  = 4
	capabilitiesField = 6
	listsField        = 9

	identitiesField          = 1 // of GetResourceIdentitySchemas.Response
	identityDiagnosticsField = 2

	keyField        = 1 // of a map entry
	optionalField   = 2 // of ServerCapabilities
	blockField      = 2 // of Schema
	attributesField = 2 // of Schema.Block
	requiredField   = 4 // of Schema.Attribute
)

func typesMethod(protocol int) string {
	if protocol == 5 {
		return "/tfplugin5.Provider/GetSchema"
	}
	return "/tfplugin6.Provider/GetProviderSchema"
}

func identitiesMethod(protocol int) string {
	return fmt.Sprintf("/tfplugin%d.Provider/GetResourceIdentitySchemas", protocol)
}

// Encode returns a checksum, the protocol version and the answers.
func (s Schema) Encode() []byte {
	m := message(fmt.Appendf(make([]byte, crc32.Size), "%d", s.protocol)).with(1, s.types)
	if s.identities != nil {
		m = m.with(2, s.identities)
	}
	binary.BigEndian.PutUint32(m, crc32.ChecksumIEEE(m[crc32.Size:]))
	return m
}

// Decode reverses Encode.
func Decode(data []byte) (Schema, error) {
	if len(data) <= crc32.Size || binary.BigEndian.Uint32(data) != crc32.ChecksumIEEE(data[crc32.Size:]) {
		return Schema{}, errors.New("the schema is damaged")
	}
	answers := message(data[crc32.Size+1:])
	return Schema{protocol: int(data[crc32.Size] - '0'), types: answers.get(1), identities: answers.get(2)}, nil
}

// Size is the number of bytes that Terraform would load.
func (s Schema) Size() int { return len(s.types) + len(s.identities) }

// Stable reports whether the provider would give the same answers with credentials. The plugin SDK
// turns a required setting into an optional one if an environment variable supplies it.
func (s Schema) Stable() bool {
	for f := range s.types.get(providerField).get(blockField).fields() {
		if f.number == attributesField && f.value.isTrue(requiredField) {
			return false
		}
	}
	return s.types.get(diagnosticsField) == nil && s.identities.get(identityDiagnosticsField) == nil
}

// optional reports whether the provider works without being asked for its schema.
func (s Schema) optional() bool { return s.types.get(capabilitiesField).isTrue(optionalField) }

// Only returns the schema with only the used resource types and data sources, and the sorted names of those that it kept.
func (s Schema) Only(used map[string]bool) (Schema, []string) {
	var names []string
	filter := func(all message, maps ...protowire.Number) message {
		rest := all[:0:0]
		for f := range all.fields() {
			if slices.Contains(maps, f.number) {
				name := string(f.value.get(keyField))
				if !used[name] {
					continue
				}
				names = append(names, name)
			}
			rest = append(rest, f.whole...)
		}
		return rest
	}
	s.types, s.identities = filter(s.types, resourcesField, dataSourcesField, listsField), filter(s.identities, identitiesField)
	slices.Sort(names)
	return s, slices.Compact(names)
}

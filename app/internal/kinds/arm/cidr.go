package arm

import (
	"math/big"
	"net/netip"

	"github.com/chant-bot/chant/engine/digest"
)

// offset returns the address count<<shift after the first one of a network, and whether the network has it.
func offset(network netip.Prefix, count, shift int) (netip.Addr, bool) {
	bytes := network.Masked().Addr().AsSlice()
	sum := new(big.Int).Exp(big.NewInt(2), big.NewInt(int64(shift)), nil)
	sum.Mul(sum, big.NewInt(int64(count)))
	if count < 0 || sum.BitLen() > network.Addr().BitLen()-network.Bits() {
		return netip.Addr{}, false
	}
	return netip.AddrFromSlice(sum.Add(sum, new(big.Int).SetBytes(bytes)).FillBytes(bytes))
}

func lastAddress(network netip.Prefix) netip.Addr {
	bytes := network.Addr().AsSlice()
	for bit := network.Bits(); bit < 8*len(bytes); bit++ {
		bytes[bit/8] |= 0x80 >> (bit % 8)
	}
	last, _ := netip.AddrFromSlice(bytes)
	return last
}

func cidrSubnet(a args) value {
	network, err := netip.ParsePrefix(a.text(0))
	bits := a.number(1)
	if err != nil || bits < network.Bits() || bits > network.Addr().BitLen() {
		return value{}
	}
	first, inside := offset(network, a.number(2), network.Addr().BitLen()-bits)
	return when(inside, str(netip.PrefixFrom(first, bits).String()))
}

func cidrHost(a args) value {
	network, err := netip.ParsePrefix(a.text(0))
	if err != nil || a.number(1) < 0 {
		return value{}
	}
	host, inside := offset(network, a.number(1)+1, 0)
	return when(inside && (host.Is6() || host != lastAddress(network)), str(host.String()))
}

func parseCIDR(a args) value {
	network, err := netip.ParsePrefix(a.text(0))
	if err != nil {
		return value{}
	}
	first := network.Masked().Addr()
	last := lastAddress(network)
	mask := netip.PrefixFrom(lastAddress(netip.PrefixFrom(first, 0)), network.Bits()).Masked().Addr()
	fields := map[string]value{
		"network": str(first.String()), "netmask": str(mask.String()), "cidr": integer(network.Bits()), "broadcast": when(first.Is4(), str(last.String())),
	}
	if first.Is4() && network.Bits() < 31 {
		first = first.Next()
		last = last.Prev()
	}
	fields["firstUsable"] = str(first.String())
	fields["lastUsable"] = str(last.String())
	return digest.ObjectOf(fields)
}

// Package signing makes and verifies the SSH signatures of approvals.
package signing

import (
	"bytes"

	"github.com/hiddeco/sshsig"
	"golang.org/x/crypto/ssh"

	"github.com/chant-bot/chant/engine/gate"
)

// Verify returns the fingerprint of the key that signed an approval, or "" if the approval has no
// valid signature. It does not check who owns the key.
func Verify(r gate.Record, member string) string {
	payload, err := r.Payload(member)
	if err != nil {
		return ""
	}
	return VerifyPayload(r.Signature(), payload)
}

// VerifyPayload is Verify for any armored signature.
func VerifyPayload(signature string, payload []byte) string {
	sig, err := sshsig.Unarmor([]byte(signature))
	if err != nil || sshsig.Verify(bytes.NewReader(payload), sig, sig.PublicKey, sig.HashAlgorithm, gate.Namespace) != nil {
		return ""
	}
	return ssh.FingerprintSHA256(sig.PublicKey)
}

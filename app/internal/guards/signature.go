package guards

// This file makes and verifies the SSH signatures of approvals.

import (
	"bytes"

	"github.com/hiddeco/sshsig"
	"golang.org/x/crypto/ssh"

	"github.com/chant-bot/chant/engine/gate"
)

// VerifySignature returns the fingerprint of the key that signed an approval, or "" if the approval has no
// valid signature. It does not check who owns the key.
func VerifySignature(r gate.Record, projectName string) string {
	payload, err := r.Payload(projectName)
	if err != nil {
		return ""
	}
	return VerifySignedPayload(r.Signature(), payload)
}

// VerifySignedPayload is VerifySignature for any payload and armored signature.
func VerifySignedPayload(signature string, payload []byte) string {
	sig, err := sshsig.Unarmor([]byte(signature))
	if err != nil || sshsig.Verify(bytes.NewReader(payload), sig, sig.PublicKey, sig.HashAlgorithm, gate.Namespace) != nil {
		return ""
	}
	return ssh.FingerprintSHA256(sig.PublicKey)
}

package secrets

import (
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func TestABackendSettingIsSecretUnlessItIsALocation(t *testing.T) {
	t.Parallel()
	for config, want := range map[string]bool{
		`{"bucket": "b", "key": "k", "use_path_style": true, "token": null, "endpoints": {"s3": "https://s3.example"}}`: true,
		`{"assume_role": {"role_arn": "arn:aws:iam::1:role/r"}}`:                                                        true,
		`{"bucket": "b", "secret_key": "s"}`:                                                                            false,
		`{"assume_role": {"external_id": "s"}}`:                                                                         false,
		`{"conn_str": "postgres://db"}`:                                                                                 false,
		`{"endpoints": {"s3": "https://user:password@s3.example"}}`:                                                     false,
	} {
		v, err := digest.Decode([]byte(config))
		if err != nil || OnlyLocates(v) != want {
			t.Errorf("%s: want %v: %v", config, want, err)
		}
	}
}

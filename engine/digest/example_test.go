package digest_test

import (
	"fmt"
	"log"

	"github.com/chant-bot/chant/engine/digest"
)

func ExampleOfBytes() {
	for _, subject := range []string{`{"a": 1, "b": 2}`, `{"b":2.0,"a":1}`} {
		d, err := digest.OfBytes("example", []byte(subject))
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(d.Short())
	}
	// Output:
	// 70671013d9ba
	// 70671013d9ba
}

func ExampleCanonical() {
	v, err := digest.Decode([]byte(`{"size": 1.50, "id": 12345678901234567890}`))
	if err != nil {
		log.Fatal(err)
	}
	text, err := digest.Canonical(v)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(text))
	fmt.Println(v.Get("id"), digest.IsInexact(v.Get("id")))
	// Output:
	// {"id":12345678901234567000,"size":1.5}
	// 12345678901234567890 true
}

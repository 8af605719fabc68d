// SPDX-License-Identifier: Apache-2.0

package main

import (
	"log"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark/backend/groth16"
	"github.com/consensys/gnark/backend/plonk"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"
	"github.com/consensys/gnark/frontend/cs/scs"
	"github.com/consensys/gnark/test/unsafekzg"
)

func both[A, B any](a A, b B, err error) (A, B) {
	if err != nil {
		log.Fatal(err)
	}
	return a, b
}

// unsupportedKeys returns keys that must be refused, each under the words that the refusal must have.
func unsupportedKeys() map[string][][]byte {
	// These two are large, and are recognised by their beginning.
	const beginning = 200
	gates := must(frontend.Compile(ecc.BN254.ScalarField(), scs.NewBuilder, &cubic{}))
	powers, lagrange := both(unsafekzg.NewSRS(gates))
	_, plonkKey := both(plonk.Setup(gates, powers, lagrange))
	keys := map[string][][]byte{
		"PLONK":       {compressed(plonkKey)[:beginning]},
		"proving key": {compressed(newSetup(&cubic{}).pk)[:beginning]},
	}
	for name, curve := range map[string]ecc.ID{
		"BLS12-381": ecc.BLS12_381, "BLS12-377": ecc.BLS12_377, "BLS24-315": ecc.BLS24_315,
		"BW6-761": ecc.BW6_761, "BW6-633": ecc.BW6_633,
	} {
		_, key := both(groth16.Setup(must(frontend.Compile(curve.ScalarField(), r1cs.NewBuilder, &cubic{}))))
		keys[name] = [][]byte{compressed(key), raw(key)}
	}
	return keys
}

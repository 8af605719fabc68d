// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr/hash_to_field"
	"github.com/consensys/gnark/backend"
	"github.com/consensys/gnark/backend/groth16"
	onbn254 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/backend/witness"
	"github.com/consensys/gnark/constraint"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/std/rangecheck"
	"golang.org/x/crypto/sha3"
)

var hashes = map[string]func() hash.Hash{
	"default":   func() hash.Hash { return hash_to_field.New([]byte(constraint.CommitmentDst)) },
	"keccak256": sha3.NewLegacyKeccak256,
	"sha256":    sha256.New,
}

// layered makes one commitment for each secret. `covers` lists what else each one commits to, as
// indices into the public inputs followed by the earlier commitments.
type layered struct {
	Public []frontend.Variable `gnark:",public"`
	Secret []frontend.Variable
	covers [][]int
	ranged bool // adds gnark's range check, which makes a commitment of its own
}

func (c *layered) Define(api frontend.API) error {
	known := slices.Clone(c.Public)
	for i, secret := range c.Secret {
		values := []frontend.Variable{secret}
		for _, index := range c.covers[i] {
			values = append(values, known[index])
		}
		known = append(known, must(api.(frontend.Committer).Commit(values...)))
	}
	for _, value := range known {
		api.AssertIsDifferent(value, c.Secret[0])
	}
	if c.ranged {
		rangecheck.New(api).Check(c.Secret[0], 16)
	}
	return nil
}

func newLayered(public int, covers [][]int, ranged bool) *layered {
	return &layered{make([]frontend.Variable, public), make([]frontend.Variable, len(covers)), covers, ranged}
}

func randomLayered() *layered {
	public, covers := int(below(8)), make([][]int, 1+below(4))
	for i := range covers {
		for index := range public + i {
			if below(2) == 0 {
				covers[i] = append(covers[i], index)
			}
		}
	}
	return newLayered(public, covers, below(2) == 0)
}

func (c *layered) randomWitness() witness.Witness {
	values := newLayered(len(c.Public), c.covers, c.ranged)
	for i := range values.Public {
		values.Public[i] = scalar()
	}
	for i := range values.Secret {
		values.Secret[i] = 2 + below(60000)
	}
	return must(frontend.NewWitness(values, fr.Modulus()))
}

func (s setup) proveWith(hashName string, full witness.Witness) *onbn254.Proof {
	option := backend.WithProverHashToFieldFunction(hashes[hashName]())
	return must(groth16.Prove(s.system, s.pk, full, option)).(*onbn254.Proof)
}

// layeredFixture has three commitments, which cover public inputs and each other.
func layeredFixture() object {
	circuit := newLayered(4, [][]int{{0, 1, 3}, {2, 4}}, true)
	s, full := newSetup(circuit), circuit.randomWitness()
	public := must(full.Public())
	proof := s.proveWith("default", full)
	return object{
		"key": compressed(s.vk), "key_raw": raw(s.vk), "proof": compressed(proof), "proof_raw": raw(proof),
		"proof_keccak256": compressed(s.proveWith("keccak256", full)),
		"proof_sha256":    compressed(s.proveWith("sha256", full)),
		"public_signals":  decimals(public.Vector().(fr.Vector)),
		"public_witness":  must(public.MarshalBinary()), "full_witness": must(full.MarshalBinary()),
	}
}

// withEach calls `report` with each of the replacements in `place`, and then restores it.
func withEach[T any](place *T, report func(), replacements ...T) {
	original := *place
	for _, *place = range replacements {
		report()
	}
	*place = original
}

// alterations prints a proof, and then the same with each of its parts altered in turn.
func (p printer) alterations(s setup, full witness.Witness, hashName string) {
	proof, other, public := s.proveWith(hashName, full), s.proveWith(hashName, full), must(full.Public())
	signals := public.Vector().(fr.Vector)
	report := func() {
		encode := []func(encoder) []byte{compressed, raw}[below(2)]
		option := backend.WithVerifierHashToFieldFunction(hashes[hashName]())
		members := object{
			"circuit": object{"format": "gnark", "key": encode(s.vk), "hash_to_field": hashName},
			"proof":   encode(proof),
			// This version of gnark panics if a commitment is missing.
			"expect": len(proof.Commitments) >= len(other.Commitments) &&
				groth16.Verify(proof, s.vk, public, option) == nil,
		}
		if below(2) == 0 {
			members["public_signals"] = decimals(signals)
		} else {
			members["public_witness"] = must(public.MarshalBinary())
		}
		p.print("verify", members)
	}
	alter := func(point *bn254.G1Affine, foreign bn254.G1Affine) {
		withEach(point, report, foreign, g1(), *new(bn254.G1Affine).Neg(point), bn254.G1Affine{})
	}
	withEach(&hashName, report, "default", "keccak256", "sha256")
	alter(&proof.Ar, other.Ar)
	withEach(&proof.Bs, report, other.Bs, g2())
	alter(&proof.Krs, other.Krs)
	alter(&proof.CommitmentPok, other.CommitmentPok)
	for i := range proof.Commitments {
		alter(&proof.Commitments[i], other.Commitments[i])
	}
	all := proof.Commitments
	rotated, longer := slices.Concat(all[1:], all[:1]), slices.Concat(all, []bn254.G1Affine{{}})
	withEach(&proof.Commitments, report, all[1:], rotated, longer)
	for i := range signals {
		withEach(&signals[i], report, scalar())
	}
}

// commitments prints the cases of one random circuit, with each hash.
func (p printer) commitments() {
	circuit := randomLayered()
	s := newSetup(circuit)
	for name := range hashes {
		p.alterations(s, circuit.randomWitness(), name)
	}
}

// digests prints the hashes of every length up to three blocks of Keccak.
func (p printer) digests() {
	for length := range 410 {
		message := make([]byte, length)
		must(rand.Read(message))
		for name, create := range hashes {
			state := create()
			must(state.Write(message))
			expect := frWord(*new(fr.Element).SetBytes(state.Sum(nil)))
			p.print("hash_"+name, object{"bytes": hex.EncodeToString(message), "expect": expect})
		}
	}
}

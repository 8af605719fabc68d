// SPDX-License-Identifier: Apache-2.0

// The side of gnark in prover.py. It works in the current directory.
//
//	prover setup hashes|bits LOG   writes a circuit of just under 2^LOG constraints for both provers
//	prover prove                   prints the seconds of one proof, on the clock and of the processor
package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"math/big"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/backend/groth16"
	"github.com/consensys/gnark/backend/witness"
	"github.com/consensys/gnark/constraint"
	cs "github.com/consensys/gnark/constraint/bn254"
	"github.com/consensys/gnark/frontend"
	"github.com/consensys/gnark/frontend/cs/r1cs"
	"github.com/consensys/gnark/logger"
)

// chain repeats one step. Fifth powers, as in MiMC and Poseidon, give wires of full size. Integer
// arithmetic, as in SHA-256, gives mostly bits.
type chain struct {
	Key         frontend.Variable `gnark:",public"`
	Seed        frontend.Variable
	bits        bool
	constraints int
}

func (c *chain) Define(api frontend.API) error {
	x := c.Seed
	if c.bits {
		for range c.constraints / 66 {
			x = api.FromBinary(api.ToBinary(api.Add(api.Mul(x, c.Key), 1), 64)[:32]...)
		}
		return nil
	}
	for range c.constraints / 3 {
		x = api.Add(x, c.Key)
		square := api.Mul(x, x)
		x = api.Mul(square, square, x)
	}
	return nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func inputs() witness.Witness {
	return must(frontend.NewWitness(&chain{Key: 2654435761, Seed: 12345}, fr.Modulus()))
}

// section holds the little-endian bytes of a part of circom's files.
type section []byte

func (s section) counts(counts ...int) section {
	for _, count := range counts {
		s = binary.LittleEndian.AppendUint32(s, uint32(count))
	}
	return s
}

func (s section) number(number *big.Int) section {
	digits := number.FillBytes(make([]byte, fr.Bytes))
	slices.Reverse(digits)
	return append(s, digits...)
}

func writeCircom(kind string, version int, sections ...section) {
	file := section(kind).counts(version, len(sections))
	for i, part := range sections {
		file = append(file.counts(i+1, len(part), 0), part...)
	}
	check(os.WriteFile("circuit."+kind, file, 0o644))
}

// export writes gnark's own constraints and wires as circom does.
func export(system *cs.R1CS) {
	wires := must(system.Solve(inputs())).(*cs.R1CSSolution).W
	var rows, labels, values section
	for _, row := range system.GetR1Cs() {
		for _, sum := range []constraint.LinearExpression{row.L, row.R, row.O} {
			rows = rows.counts(len(sum))
			for _, term := range sum {
				rows = rows.counts(term.WireID()).number(system.Coefficients[term.CID].BigInt(new(big.Int)))
			}
		}
	}
	for i := range wires {
		labels = labels.counts(i, 0)
		values = values.number(wires[i].BigInt(new(big.Int)))
	}
	header := section{}.counts(fr.Bytes).number(fr.Modulus()).counts(len(wires))
	writeCircom("wtns", 2, header, values)
	writeCircom("r1cs", 1, header.counts(0, 1, 1, len(wires), 0, system.GetNbConstraints()), rows, labels)
}

func setUp(circuit *chain) {
	system := must(frontend.Compile(fr.Modulus(), r1cs.NewBuilder, circuit))
	export(system.(*cs.R1CS))
	provingKey, verifyingKey, err := groth16.Setup(system)
	check(err)
	var out bytes.Buffer
	must(system.WriteTo(&out))
	must(verifyingKey.WriteTo(&out))
	check(provingKey.WriteDump(&out))
	check(os.WriteFile("circuit.gnark", out.Bytes(), 0o644))
}

func timed(work func()) (clock, processor float64) {
	var before, after syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &before))
	start := time.Now()
	work()
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &after))
	used := after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano()
	return time.Since(start).Seconds(), time.Duration(used).Seconds()
}

func prove(in io.Reader) {
	system := groth16.NewCS(ecc.BN254)
	provingKey, verifyingKey := groth16.NewProvingKey(ecc.BN254), groth16.NewVerifyingKey(ecc.BN254)
	must(system.ReadFrom(in))
	must(verifyingKey.ReadFrom(in))
	check(provingKey.ReadDump(in))
	var proof groth16.Proof
	clock, processor := timed(func() { proof = must(groth16.Prove(system, provingKey, inputs())) })
	check(groth16.Verify(proof, verifyingKey, must(inputs().Public())))
	// Prove also computes the wires, which our prover is given.
	solveClock, solveProcessor := timed(func() { must(system.Solve(inputs())) })
	fmt.Println(clock-solveClock, processor-solveProcessor)
}

func main() {
	logger.Disable()
	switch {
	case len(os.Args) == 4 && os.Args[1] == "setup":
		// A .zkey has a further row for each public wire.
		setUp(&chain{bits: os.Args[2] == "bits", constraints: 1<<must(strconv.Atoi(os.Args[3])) - 4})
	case len(os.Args) == 2 && os.Args[1] == "prove":
		prove(bufio.NewReader(must(os.Open("circuit.gnark"))))
	default:
		log.Fatal("usage: prover setup hashes|bits LOG, or prover prove")
	}
}

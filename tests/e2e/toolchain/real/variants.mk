# SPDX-License-Identifier: Apache-2.0
# A workflow from reads to variants, which knows nothing of the mesh.
SHELL = bash
.SHELLFLAGS = -o pipefail -c
.SECONDARY:

SAMPLES = a b c

all: calls/all.vcf.gz.tbi calls/all.stats $(SAMPLES:%=mapped/%.bedgraph)

index/genome.1.bt2: genome.fa
	mkdir -p index
	bowtie2-build -q --threads 2 $< index/genome > /dev/null

trimmed/%_1.fq.gz trimmed/%_2.fq.gz: reads/%_1.fq.gz reads/%_2.fq.gz
	mkdir -p trimmed
	fastp -w 2 -i reads/$*_1.fq.gz -I reads/$*_2.fq.gz -o trimmed/$*_1.fq.gz -O trimmed/$*_2.fq.gz \
	  -j trimmed/$*.json -h /dev/null

mapped/%.bam: trimmed/%_1.fq.gz trimmed/%_2.fq.gz index/genome.1.bt2
	mkdir -p mapped
	bowtie2 -p 2 --reorder --rg-id $* --rg SM:$* -x index/genome -1 $< -2 trimmed/$*_2.fq.gz \
	  | samtools sort -@2 -o $@

%.bam.bai: %.bam
	samtools index $<

%.bedgraph: %.bam
	bedtools genomecov -bg -ibam $< > $@

# Each of these jobs makes genome.fa.fai, unless that exists.
calls/%.bcf: mapped/%.bam mapped/%.bam.bai
	mkdir -p calls
	bcftools mpileup --no-version -Ou -f genome.fa $< | bcftools call --no-version --threads 2 -mv -Ob -o $@
	bcftools index $@

calls/all.vcf.gz: $(SAMPLES:%=calls/%.bcf)
	bcftools merge --no-version $^ | bgzip -@2 > $@

%.vcf.gz.tbi: %.vcf.gz
	tabix -p vcf $<

%.stats: %.vcf.gz
	bcftools stats $< > $@

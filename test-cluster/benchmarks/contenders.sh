# shellcheck shell=bash disable=SC2034 # lib.sh uses RUN
# For benchmarks whose contenders have a cluster each, such as this build and the one in $BEFORE. Source it after lib.sh.
# shellcheck source=costs.sh
. "$TC/benchmarks/costs.sh"

# use CONTENDER: the following commands go to its cluster, which runs the build in $BEFORE if the name ends in "before".
use() {
  export MESHD_CLUSTER=$CLUSTER-$1 MESHD_LAUNCHER=
  [[ $1 != *before ]] || MESHD_LAUNCHER=$BEFORE/test-cluster/bin/meshd
  RUN=$TC/.run/$MESHD_CLUSTER
}

# each_contender COMMAND...: runs it for each of CONTENDERS, with $contender set. A different one begins in each $round.
each_contender() {
  local turn contender
  for turn in "${!CONTENDERS[@]}"; do
    contender=${CONTENDERS[(${round:-0} + turn) % ${#CONTENDERS[@]}]}
    use "$contender"
    "$@"
  done
}

# figures CONTENDER FIGURE: prints the name of the file that has its value in each round.
figures() { echo "$TC/.run/$CLUSTER-$1/figures-$2"; }

median() { quartiles 1 <"$1" | awk '{printf "%.2f", $2}'; } # FILE

# ratio LABEL FILE OTHER-FILE: prints the median and quartiles of the rounds' ratios.
ratio() {
  paste -d' ' "$2" "$3" | awk '{print $1 / $2}' | quartiles 1 |
    awk -v label="$1" '{printf "ratio %s %.2f (quartiles %.2f to %.2f)\n", label, $2, $1, $3}'
}

# difference LABEL FILE OTHER-FILE: the same for the rounds' differences.
difference() {
  paste -d' ' "$2" "$3" | awk '{print $1 - $2}' | quartiles 1 |
    awk -v label="$1" '{printf "value %s %.0f (quartiles %.0f to %.0f)\n", label, $2, $1, $3}'
}

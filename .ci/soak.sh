# The soak: searches that neither tier can afford, or whose result changes from run to run.

# Where campaigns write their counterexamples.
findings=soak-failures

# Adds a campaign with a failure file of its own.
add_campaign() {
  queue+=("$campaign --seed $seed --failure-file $findings/$seed-${#queue[@]}.failure.json $*")
}

add_random_jobs() {
  local service
  for service in rsl sht lock primary-backup; do
    add_campaign $service --runs 200
    add_campaign $service --runs 200 --level protocol
  done
  add_campaign coordination --runs 200
  add_campaign sharding --runs 100
  add_campaign members --runs 30
  add_campaign rollout --runs 40
  add_campaign availability --runs 20
  add_campaign availability --service sht --runs 10
  for service in store kv sht lock; do add_campaign $service --level program --runs 4; done
  for service in store lock; do add_campaign $service --level program --runs 3 $upgrade; done
  if [ -n "$upgrade" ]; then add_campaign comparison --runs 20 --mixed $upgrade; fi
  for service in lock rsl sht; do queue+=("node dist/harness/dev/cvc5/main.js $service --seed $seed"); done
  queue+=(
    "node dist/harness/dev/differential/main.js --seed $((seed % 1000000 * 400)) --count 400"
    "node dist/harness/dev/differential/main.js --tools --seed $((seed % 1000000 * 400)) --count 400"
    "node dist/harness/dev/differential/main.js --tools --prover --seed $((seed % 1000000 * 40)) --count 40"
    "node dist/harness/dev/differential/main.js --servers --seed $((seed % 1000000 * 10)) --count 10"
    "node dist/harness/dev/differential/main.js --examples --seed $((seed % 1000000 * 100)) --count 100"
    "node dist/harness/dev/differential/main.js --loops --seed $((seed % 1000000 * 200)) --count 200"
    "node dist/harness/dev/differential/main.js --collections --seed $((seed % 1000000 * 200)) --count 200"
    "node dist/harness/dev/differential/main.js --variants --seed $((seed % 1000000 * 300)) --count 300"
    "$cli induction rsl --states 500 --seed $seed"
    "$mutants --ordinary protocol/rsl --prove harmful --every 50 --seed $seed"
    "$mutants --ordinary protocol/sht --prove harmful --every 50 --seed $seed"
    "$mutants --prove planted --every 12 --seed $seed"
    "env TEST_SEED=$seed TEST_TIER=deep $vitest liveness/comparison -t generated --maxWorkers 1"
    "env TEST_SEED=$seed $vitest --project quick --project long --tagsFilter !deep --maxWorkers 1"
  )
}

# These give the same result in every round.
add_fixed_jobs() {
  local covering="$campaign --seed 1 --level protocol --require-coverage"
  queue+=(
    "$mutants --ordinary protocol/lock --prove harmful"
    "$cli explore rsl --jobs 1"
    "$cli explore sht --jobs 1"
    "$covering rsl --runs 1000"
    "$covering sht --runs 2000"
    "env TEST_TIER=soak $vitest --maxWorkers 1"
  )
}

# Runs rounds of jobs, each round with the next seed, until the time is over or a round has found something.
soak() {
  unset TEST_TIER
  local first=${SEED-$((RANDOM * 30000 + RANDOM + 1))} deadline=$((SECONDS + $1)) seed queue
  for ((seed = first; SECONDS < deadline; seed++)); do
    echo "== a round with SEED=$seed"
    queue=()
    add_random_jobs
    if [ "$seed" -eq "$first" ]; then add_fixed_jobs; fi
    check_on_cores "${queue[@]}"
    end_part "SEED=$seed"
    if [ -s "$results/failed" ]; then
      echo "Replay the files in $findings on Node $(node --version)."
      echo "Make each finding a test of the gate: see harness/dev/docs/testing.md."
      return
    fi
  done
}

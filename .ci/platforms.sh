# Other people's machines: an ordinary user's, Windows, and Kubernetes.

# Runs a command in a copy of the built checkout: not as root, in an awkward path behind a link, with a temporary folder
# like that of macOS, and in another time zone and locale.
as_ordinary_user() (
  home=$(mktemp -d) || exit
  trap 'rm -rf "$home"' EXIT
  clone="$home/My Projects #1 é"
  mkdir -p "$clone" "$home/private/temp é" "$home/bin" || exit
  tar -c --format=posix --exclude=./.git . | tar -x -C "$clone" || exit
  ln -s "$clone" "$home/clone"
  ln -s "private/temp é" "$home/temp é"
  switch_user=()
  if [ "$(id -u)" -eq 0 ]; then
    # Node may be installed in root's home folder.
    cp "$(node -p process.execPath)" "$home/bin/node"
    cp -rL "$(dirname "$(npm exec -c 'echo "$npm_execpath"')")/.." "$home/npm"
    for name in npm npx; do ln -s "../npm/bin/$name-cli.js" "$home/bin/$name"; done
    chown -hR nobody "$home" "$results"/{files,tests.json}
    chmod o+x "$results"
    switch_user=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups)
  fi
  cd "$home/clone" || exit
  "${switch_user[@]}" env -i PATH="$home/bin:$PATH" HOME="$home" TMPDIR="$home/temp é" \
    TZ=Pacific/Chatham LANG=tr_TR.UTF-8 TEST_TIER="$TEST_TIER" TEST_COSTS="$TEST_COSTS" \
    npm_config_update_notifier=false "$@"
)

# Installs Node and esbuild for Windows in a new Wine prefix, and sets `TEST_WINEPREFIX`. See harness/dev/testing/wine.ts.
prepare_windows() {
  export TEST_WINEPREFIX=$results/wine
  local drive=$TEST_WINEPREFIX/drive_c esbuild
  if ! command -v micromamba > /dev/null; then
    echo "Install micromamba: it fetches Node for Windows from conda-forge."
    return 1
  fi
  WINEPREFIX=$TEST_WINEPREFIX WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml=' wine winecfg -v win10 &&
    micromamba create -qy -p "$drive/node" --platform win-64 -c conda-forge --no-deps "nodejs=${WINDOWS_NODE_VERSION-26}" &&
    esbuild=$(npm pack --silent --pack-destination "$results" "@esbuild/win32-x64@$(npx esbuild --version)") &&
    tar -xzf "$results/$esbuild" -C "$drive" --transform 's,^package,node_modules/@esbuild/win32-x64,' || return
  # esbuild imports this library, which Wine 8 lacks.
  printf 'LIBRARY bcryptprimitives\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n' > "$results/prng.def"
  ld -m i386pep --shared -e 0 "$results/prng.def" -o "$drive/windows/system32/bcryptprimitives.dll" &&
    WINEPREFIX=$TEST_WINEPREFIX wineserver --wait
}

# Installs Kubernetes and Docker Compose. Links keep the packages' other programs, such as openssl, out of `PATH`.
prepare_kubernetes() {
  micromamba create -qy -p "$results/conda" -c conda-forge kubernetes-{server,client}=1.34 etcd docker-compose &&
    mkdir "$results/bin" && ln -s "$results"/conda/bin/{kube*,etcd,docker-compose} "$results/bin" && PATH=$results/bin:$PATH
}

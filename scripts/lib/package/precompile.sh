#!/usr/bin/env bash
# usage: precompile.sh BUILD OUTPUT
#
# Writes OUTPUT/RID/NAME.dll: ReadyToRun versions of the assemblies that a test cluster loads, for Broker.Testing.
set -euo pipefail
. "$(dirname "$0")/../build.sh"
ASSEMBLIES=(Amqp Client Metadata MetadataQuorum Model Protocol Raft Replication SchemaRegistry Server Storage Testing)
build=$1 output=$2

# locate RID PROPERTY
locate() {
    dotnet msbuild "$ROOT/scripts/lib/crossgen.proj" -restore -t:Locate -getProperty:"$2" -nodeReuse:false \
        -p:ForRuntime="$1" -p:BaseIntermediateOutputPath="$output-obj/$1/"
}

aspnet=$(dotnet --list-runtimes | sed -n 's/^Microsoft.AspNetCore.App \(10[^ ]*\) \[\(.*\)\]/\2\/\1/p' | tail -n 1)
rm -rf "$output"
for rid in linux-x64 linux-arm64 osx-arm64 win-x64; do
    crossgen=$(locate $rid CrossgenPath) framework=$(locate $rid FrameworkPath) os=${rid%-*}
    options=(-O --targetos "${os/win/windows}" --targetarch "${rid#*-}")
    options+=(-r "$framework/lib/net10.0/*.dll" -r "$framework/native/System.Private.CoreLib.dll")

    # This adds the framework's generic code for our types, which is a quarter of the rest. It is used only where
    # the tests run it.
    [ $rid != linux-x64 ] || options+=('--opt-cross-module:*')
    mkdir -p "$output/$rid"
    for name in "${ASSEMBLIES[@]/#/Broker.}"; do
        "$crossgen" "$build/$name.dll" -o "$output/$rid/$name.dll" "${options[@]}" -r "$build/*.dll" -r "$aspnet/*.dll"
    done
done

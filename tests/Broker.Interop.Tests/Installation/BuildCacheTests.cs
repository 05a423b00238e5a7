using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Installation;

/// <summary>How <c>scripts/test</c> keeps earlier releases, the native executable and the packages.</summary>
public sealed class BuildCacheTests : IDisposable
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("cache-");

    public void Dispose() => _state.Delete(recursive: true);

    [Theory]
    [InlineData("true", "restored\nexit 0")]
    [InlineData("store_release release other built", "exit 1")]
    [InlineData("sed -i s/restored/modified/ cache/*", "exit 1")]
    [InlineData("BROKER_RELEASE_CACHE=built/file store_release release key built 2>log", "restored\nexit 0")]
    public async Task A_cached_release_is_used_only_if_it_is_intact_and_has_the_key(string change, string expected) =>
        Assert.Equal(expected, await RunAsync($"""
            mkdir built copy; echo restored >built/file
            store_release release key built; {change}
            restore_release release key copy; cat copy/file
            """));

    [Theory]
    [InlineData("true", "first")]
    [InlineData("echo changed >README.md", "first")]
    [InlineData("rm -r native native.key", "first")]
    [InlineData("rm -r native cache", "second")]
    [InlineData("echo changed >src/a", "second")]
    [InlineData("touch src/b", "second")]
    [InlineData("rm -rf .git", "second")]
    [InlineData("touch src/b; prepare native sh -c 'touch src/c' sh; rm src/c", "second")]
    [InlineData("touch src/b; ! bash -ec '. ./library; prepare native false'", "second")]
    public async Task A_step_runs_again_unless_it_has_succeeded_on_the_same_sources(string change, string kept) =>
        Assert.Equal($"{kept}\nexit 0", await RunAsync($$"""
            git init -q; mkdir src; touch src/a; { declare -p STATE BROKER_RELEASE_CACHE; declare -f; } >library
            build=(sh -c 'echo $0 >$2/file')
            prepare native "${build[@]}" first; is_prepared native; {{change}}
            prepare native "${build[@]}" second; cat native/file
            """));

    private async Task<string> RunAsync(string script) => (await ChildProcess.RunAsync("bash", [
        "-c",
        $"""
        (
            set -euo pipefail
            cd "$1"; . scripts/lib/test-steps.sh; STATE=$2 BROKER_RELEASE_CACHE=cache; cd "$STATE"
            {script}
        ) 2>&1
        echo "exit $?"
        """,
        "test", Tree.Root, _state.FullName])).Trim();
}

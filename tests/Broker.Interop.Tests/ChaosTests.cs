using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests;

/// <summary>Short forms of the durability scripts in docs/internals/testing.md.</summary>
public sealed class ChaosTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_file_comes_back_whole_after_kills_pauses_and_restarts() => Assert.Contains(
        "PASSED",
        await RunAsync("file", "--records", "60000", "--seconds", "120"),
        StringComparison.Ordinal);

    [Fact]
    [Trait("Tier", "Full")]
    public async Task All_brokers_killed_at_once_lose_nothing_that_was_acknowledged() => Assert.Contains(
        "PASSED",
        await RunAsync("kill-all", "--rounds", "2", "--records", "100000"),
        StringComparison.Ordinal);

    private static Task<string> RunAsync(params string[] arguments)
    {
        Requires.Installed("need_load_tools");
        return ChildProcess.RunAsync(Path.Combine(Tree.Scripts, "chaos"), arguments, "", Limit);
    }
}

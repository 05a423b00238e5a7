using System.Diagnostics;
using Broker.Simulation.Running;
using Xunit;

namespace Broker.Simulation.Tests;

/// <summary>A seed has the same events in the test process, after other worlds, and in a new process.</summary>
public sealed class ReplayTests
{
    public static TheoryData<string> Worlds => Tier.IsFull
        ? ["replica", "cluster", "losses", "groups", "moves", "gone", "operator", "sites", "recover", "restore"]
        : ["replica", "groups"];

    [Theory]
    [MemberData(nameof(Worlds))]
    public async Task Seeds_have_the_same_traces_in_two_processes(string world)
    {
        await CompareAsync(WorldKind.Named(world), [1001]);
        await CompareAsync(WorldKind.Named(world), Search.NewSeeds());
    }

    private static async Task CompareAsync(WorldKind kind, IEnumerable<int> consecutiveSeeds)
    {
        (int Seed, string Line)[] here =
            [.. consecutiveSeeds.Select(seed => (seed, $"seed {seed}: {kind.Run(seed, null)}"))];
        if (here.Length == 0)
            return;

        string[] there = await RunAsync(kind.Name, here[0].Seed, here.Length);
        foreach (((int seed, string line), string other) in here.Zip(there))
            Assert.True(line == other, $"{line}\nbut in a new process:\n{other}\nReplay: {kind.ReplayCommand(seed)}");
        Assert.Equal(here.Length, there.Length);
    }

    private static async Task<string[]> RunAsync(string world, int first, int count)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "Broker.Simulation.dll");
        string[] arguments = ["exec", program, "--world", world, $"{first}", "--seeds", $"{count}"];
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardOutput = true,
        };
        using Process process = Process.Start(start)!;
        string output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}

using System.Diagnostics;
using Xunit;

namespace Broker.Simulation.Tests;

/// <summary>A seed is one story: told twice, by two processes, it is the same, event by event.</summary>
public sealed class ReplayTests
{
    private static readonly int Seeds = Tier.IsFull ? 10 : 1;

    public static TheoryData<string> Worlds => Tier.IsFull
        ? ["replica", "cluster", "losses", "groups", "moves", "gone", "operator"]
        : ["replica", "groups"];

    [Theory]
    [MemberData(nameof(Worlds))]
    public async Task Seeds_have_the_same_traces_in_two_processes(string world)
    {
        string[] once = await RunAsync(world);
        string[] again = await RunAsync(world);

        Assert.Equal(Seeds, once.Length);
        Assert.Equal(once, again);
    }

    private static async Task<string[]> RunAsync(string world)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "Broker.Simulation.dll");
        var start = new ProcessStartInfo("dotnet", ["exec", program, "--world", world, "1001", "--seeds", $"{Seeds}"])
        {
            RedirectStandardOutput = true,
        };
        using Process process = Process.Start(start)!;
        string output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}

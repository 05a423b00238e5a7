using System.Diagnostics;
using System.Globalization;
using Broker.Chaos.Faults;
using Broker.Chaos.Reports;
using Xunit;

namespace Broker.Chaos.Tests.Runs;

/// <summary>Real brokers, broken for about a minute in each way that the harness can connect them.</summary>
public sealed class ShortRunTests
{
    private const int CouldNotRun = 2;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    [Fact]
    public Task Killed_and_isolated_brokers_lose_nothing() =>
        Broken_brokers_lose_nothing("queue", "native", "namespaces", "kill,isolate", "20s");

    [Theory]
    [InlineData("queue", "native", "namespaces", "kill,pause,isolate,one-way,power", "40s", "474030")]
    [InlineData("pipeline", "native", "proxy", "kill,pause,isolate", "40s", "3")]
    [InlineData("group", "librdkafka", "proxy", "kill,isolate", "20s")]
    [InlineData("group", "native", "namespaces", "kill,pause,isolate", "40s", "35")]
    [InlineData("txn", "native", "namespaces", "kill,pause,isolate", "40s", "35")]
    [InlineData("bank", "native", "namespaces", "kill,pause,isolate", "40s", "35")]
    [InlineData("bank", "native-classic", "namespaces", "kill,pause,isolate", "40s", "35")]
    [InlineData("share", "native", "namespaces", "kill,pause,isolate,power", "40s", "32860")]
    [InlineData("share", "amqp", "namespaces", "kill,pause,isolate", "40s", "3")]
    [InlineData("share", "rabbitmq", "namespaces", "kill,pause,isolate", "40s", "3")]
    [InlineData("share-txn", "native", "namespaces", "kill,pause,isolate,power", "40s", "32860")]
    [Trait("Tier", "Full")]
    public async Task Broken_brokers_lose_nothing(
        string workload, string client, string network, string faults, string time, string seed = "1")
    {
        Assert.Empty(faults.Split(',').Except(FaultsTestedBy(seed, faults, time)));
        using var chaos = new ChaosScript(
            "--workload", workload, "--client", client, "--network", network, "--faults", faults, "--time", time,
            "--rate", "50", "--seed", seed);

        (int code, string printed) = await chaos.EndAsync();

        Assert.True(code == 0, printed);
        Assert.True(File.Exists(Path.Combine(chaos.Report, ReportFolder.PageName)));
        Assert.Empty(chaos.Processes);
    }

    [Fact]
    public async Task What_a_killed_harness_started_ends_with_it()
    {
        using var chaos = new ChaosScript("--time", "10m");
        await UntilAsync("brokers", () => chaos.Processes.Any(process => process.Command.Contains(" serve ")));

        (int harness, _) = chaos.Processes.First(process => process.Command.Contains("Broker.Chaos.Harness.dll"));
        Process.GetProcessById(harness).Kill();

        await UntilAsync("nobody", () => !chaos.Processes.Any());
    }

    [Theory]
    [InlineData("unknown fault 'earthquake'; use one of kill, pause", "--faults", "kill,earthquake")]
    [InlineData("'kill' cannot be active for the whole run; use slow-connect, distant", "--throughout", "kill")]
    [InlineData("'10' is not a duration; use a number followed by s, m or h", "--time", "10")]
    [InlineData("--longest-fault: must be at least 2s", "--longest-fault", "1s")]
    [InlineData("unknown target 'me'; use one of leader, metadata-leader", "--aim", "me")]
    [InlineData("the replication factor exceeds the number of brokers; add --nodes 5", "--replicas", "5")]
    public async Task What_makes_no_sense_is_refused_with_what_would(string reason, params string[] arguments)
    {
        using var chaos = new ChaosScript(arguments);

        (int code, string printed) = await chaos.EndAsync();

        Assert.Contains(reason, printed);
        Assert.Equal(CouldNotRun, code);
    }

    /// <summary>
    /// The faults that a seed schedules in the first three quarters of the time; the rest allows for recovery. A kill,
    /// pause or power loss during another one does not count, because its brokers may already be stopped.
    /// </summary>
    private static IEnumerable<string> FaultsTestedBy(string seed, string faults, string time)
    {
        Schedule schedule = new(
            int.Parse(seed, CultureInfo.InvariantCulture), [.. faults.Split(',').Select(FaultCatalogue.Make)], []);
        TimeSpan left = 0.75 * TimeSpan.FromSeconds(int.Parse(time.TrimEnd('s'), CultureInfo.InvariantCulture));
        foreach (Round round in schedule.Rounds().TakeWhile(round => round.Quiet < left))
        {
            left -= round.Quiet;
            yield return round.Strikes[0].Fault.Name;
            if (round.Strikes is [_, var second] && second.After < left && !round.Strikes.All(StopsBrokers))
                yield return second.Fault.Name;
            left -= round.Strikes[0].Lasts;
        }

        static bool StopsBrokers(Strike strike) => strike.Fault.Name is "kill" or "power" or "pause";
    }

    private static async Task UntilAsync(string what, Func<bool> holds)
    {
        var watch = Stopwatch.StartNew();
        while (!holds())
        {
            Assert.True(watch.Elapsed < Patience, $"waited in vain for {what}");
            await Task.Delay(TimeSpan.FromMilliseconds(50), TestContext.Current.CancellationToken);
        }
    }
}
